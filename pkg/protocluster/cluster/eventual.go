package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gossip"
)

// This file implements the handoff of eventual kinds. A new activation waits until the
// previous one has stopped, and therefore saved its state, provided that the previous
// owner is still reachable. A previous activation that takes too long is dropped, so that
// it cannot overwrite newer state. Strict kinds have a stronger protocol; see handoff.go.

const (
	releaseTimeout = time.Second        // how long a member waits before replying that it is still busy
	answerTimeout  = 2 * releaseTimeout // a member that has not replied by then counts as unreachable

	// endTimeout is how long a new owner lets reachable previous owners end their
	// activations gracefully.
	endTimeout = 10 * time.Second
	// releaseGiveUp is how long it keeps asking them before it gives up.
	releaseGiveUp = 4 * endTimeout
)

// eventualHandoff handles both sides of the handoff of eventual kinds.
type eventualHandoff struct {
	node     *node
	previous previousOwners // members that may still host identities that this member now owns
}

// prepare records which members this one takes identities from in view, which is about to
// be installed. These are all other members if this one is coming up, and otherwise those
// that are leaving or stepping aside.
func (s *eventualHandoff) prepare(view *View) {
	n := s.node
	old, self := n.View(), n.Self().ID
	if view == old || n.client {
		return
	}
	was, _ := old.Member(self)
	is, _ := view.Member(self)
	var from []Member
	for _, m := range view.Members {
		before, _ := old.Member(m.ID)
		// stepping aside
		gives := m.Status == Leaving && before.Status != Leaving || m.Status == Joining && before.Status == Up
		if gives || is.Status == Up && was.Status != Up {
			from = append(from, m)
		}
	}
	s.previous.drop(func(id string) bool { _, in := view.Member(id); return !in })
	s.takeOver(from)
}

// takeOver makes new activations wait for the given members, until those have released
// everything that this member now owns. It does nothing if this node hosts no eventual
// kind, which avoids a connection to every member.
func (s *eventualHandoff) takeOver(from []Member) {
	n := s.node
	if !n.activations.hostsEventual() {
		return
	}
	var ids []string
	for _, m := range from {
		if m.ID != n.Self().ID {
			ids = append(ids, m.ID)
		}
	}
	if len(ids) == 0 {
		return
	}
	if !s.previous.add(ids) { // the running task will ask these members too
		return
	}
	n.tasks.Go("await release", func(ctx context.Context) {
		for len(s.previous.left()) > 0 {
			s.askAll(ctx)
			if !background.Sleep(ctx, releaseTimeout/10) {
				return
			}
		}
	})
}

// askAll asks each previous owner once to release everything that this member owns, and
// stops tracking those that have done so.
func (s *eventualHandoff) askAll(ctx context.Context) {
	n := s.node
	query, began := &clusterpb.ReleaseRequest{Heir: n.Self().ID}, time.Now()
	done := s.askViaRelays(ctx, query, s.remaining(nil))
	s.previous.released(done, began) // record these right away, since the others may still be saving
	answers := make(map[string]*actor.Future)
	for _, m := range s.remaining(done) {
		answers[m.GetId()] = n.system.RequestFuture(actor.NewPID(m.GetAddress(), endpointName), query, answerTimeout)
	}
	for id, f := range answers {
		reply, err := f.Wait(ctx)
		r, _ := reply.(*clusterpb.ReleaseReply)
		done[id] = err == nil && !r.GetBusy()
	}
	s.previous.released(done, began)
}

// awaitRelease waits until no previous owner has an activation of grain, or until ctx is
// done. It does not wait for unreachable members.
func (s *eventualHandoff) awaitRelease(ctx context.Context, grain string) {
	n := s.node
	query := &clusterpb.ReleaseRequest{Grain: grain, Heir: n.Self().ID}
	began := time.Now()
	asked := s.askViaRelays(ctx, query, s.remaining(nil)) // members that need not be asked again
	for ctx.Err() == nil {
		answers, insists := make(map[string]*actor.Future), make(map[string]bool)
		for _, m := range s.remaining(asked) {
			id := m.GetId()
			insists[id] = s.previous.late(id)
			request := &clusterpb.ReleaseRequest{Grain: grain, Heir: n.Self().ID, Insist: insists[id]}
			answers[id] = n.system.RequestFuture(actor.NewPID(m.GetAddress(), endpointName), request, answerTimeout)
		}
		if len(answers) == 0 {
			break
		}
		again := false
		for id, f := range answers {
			reply, err := f.Wait(ctx)
			r, _ := reply.(*clusterpb.ReleaseReply)
			m, _ := n.View().Member(id)
			// a member that has stepped aside cannot be dialed
			hopeless := err != nil && (time.Since(began) > answerTimeout || m.Status == Joining)
			asked[id] = err == nil && (!r.GetBusy() || insists[id]) || hopeless
			again = again || err != nil && !asked[id] // the connection may need to be reestablished
		}
		if again {
			background.Sleep(ctx, releaseTimeout/50)
		}
	}
}

// remaining returns the previous owners that are in the view and not in asked, in ring
// order starting after this member.
func (s *eventualHandoff) remaining(asked map[string]bool) (list []*clusterpb.Neighbour) {
	n := s.node
	left, members := s.previous.left(), n.View().Members
	self := slices.IndexFunc(members, func(m Member) bool { return m.ID == n.Self().ID })
	for i := range members {
		m := members[(self+1+i)%len(members)]
		if _, is := slices.BinarySearch(left, m.ID); is && !asked[m.ID] {
			list = append(list, &clusterpb.Neighbour{Id: m.ID, Address: m.Address})
		}
	}
	return list
}

// askViaRelays sends a release request to the given members through a relay tree, and returns
// those that confirmed within releaseTimeout. If there are only a few members, a tree
// gains nothing, and canvass asks none of them.
func (s *eventualHandoff) askViaRelays(
	ctx context.Context, query *clusterpb.ReleaseRequest, list []*clusterpb.Neighbour,
) (gone map[string]bool) {
	gone = make(map[string]bool)
	if len(list) <= gossip.Peers {
		return gone
	}
	for _, id := range s.pass(ctx, query, list, releaseTimeout) {
		gone[id] = true
	}
	return gone
}

// pass sends the request to a few of the given members (see gossip.Fingers), each of
// which relays it to the members that follow it. It returns the members that confirmed in
// time.
func (s *eventualHandoff) pass(
	ctx context.Context, query *clusterpb.ReleaseRequest, list []*clusterpb.Neighbour, limit time.Duration,
) (gone []string) {
	fingers := gossip.Fingers(len(list) + 1)
	answers := make([]*actor.Future, len(fingers))
	for i, finger := range fingers {
		behind := list[finger:]
		if i+1 < len(fingers) {
			behind = list[finger : fingers[i+1]-1]
		}
		request := &clusterpb.ReleaseRequest{Grain: query.GetGrain(), Heir: query.GetHeir(), Others: behind}
		answers[i] = s.node.system.RequestFuture(actor.NewPID(list[finger-1].GetAddress(), endpointName), request, limit)
	}
	for i, f := range answers {
		reply, err := f.Wait(ctx)
		r, ok := reply.(*clusterpb.ReleaseReply)
		if err != nil || !ok {
			continue
		}
		if gone = append(gone, r.GetAlso()...); !r.GetBusy() {
			gone = append(gone, list[fingers[i]-1].GetId())
		}
	}
	return gone
}

// release handles a request from the new owner of an identity, or of all moved identities
// if the request names none. It replies once the activations here have stopped, and
// includes the confirmations of the members that it was asked to relay to. The request
// came from the address from.
func (s *eventualHandoff) release(ctx context.Context, m *clusterpb.ReleaseRequest, from string) *clusterpb.ReleaseReply {
	n := s.node
	limit := releaseTimeout
	if deadline, limited := ctx.Deadline(); limited {
		limit = min(limit, time.Until(deadline)*7/8) // leave time for the reply to travel
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	id, one := parseGrain(m.GetGrain())
	taken := func(v *View) bool {
		heir, _ := v.Member(m.GetHeir())
		// the new owner may have learned before this view did that this member is no
		// longer up
		self, _ := v.Member(n.Self().ID)
		return heir.Status == Up && (self.Status == Up) == (n.Self().Status == Up) && (!one || n.router == nil || !n.owns(id))
	}
	if n.awaitView(ctx, "", taken) != nil {
		return &clusterpb.ReleaseReply{Busy: true}
	}
	var also []string
	var asking sync.WaitGroup
	if len(m.GetOthers()) > 0 { // by now they probably see the new owner too
		asking.Go(func() { also = s.pass(ctx, m, m.GetOthers(), limit*7/8) })
	}
	var list []*activation
	if one {
		list = n.activations.only(id, false)
	} else {
		list = n.activations.eventual()
	}
	if heir, _ := n.View().Member(m.GetHeir()); one && m.GetInsist() && heir.Address == from {
		n.activations.end(list, dropped)
	}
	gone := n.activations.gone(ctx, list)
	asking.Wait()
	return &clusterpb.ReleaseReply{Released: gone, Busy: !gone, Also: also}
}

// gone waits for those of the given activations that are ending to stop. It returns false
// if ctx is done first.
func (t *activations) gone(ctx context.Context, list []*activation) bool {
	t.mu.Lock()
	list = slices.DeleteFunc(list, func(a *activation) bool { return !a.ending })
	t.mu.Unlock()
	return ended(ctx, list)
}

// awaitActivatable waits until id may be activated here: the backoff after a failed start has
// passed, and any activation on a previous owner has stopped.
func (t *activations) awaitActivatable(ctx context.Context, id Identity, mark uint64) error {
	if cause := t.failures.wait(ctx, id, mark); cause != nil {
		return cause
	}
	if !t.handoffPending(id) {
		return nil
	}
	here, done := t.whileOwned(ctx, id)
	t.node.eventualHandoff.awaitRelease(here, id.grain())
	done()
	if moved, ok := errors.AsType[*MovedError](context.Cause(here)); ok {
		return moved
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("cluster: %s is waiting on %s for its activation on another member to stop: %w (%w)",
			id.text(), t.node.Self().Address, err, actor.ErrNotDelivered)
	}
	return nil
}

// whileOwned returns a context that is canceled with a MovedError if id moves away from
// this member or has just done so, since the new owner would never release it. The caller
// must call done.
func (t *activations) whileOwned(ctx context.Context, id Identity) (here context.Context, done func()) {
	self := t.node.Self().ID
	if t.place(id).ID == "" { // the lookup has no Router
		return ctx, func() {}
	}
	here, cancel := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	watch.Go(func() {
		for view := range t.node.cluster.Views(here) {
			if now := t.place(id); now.ID != self {
				cancel(&MovedError{ID: id, Owner: now, Epoch: view.Epoch})
				return
			}
		}
	})
	return here, func() {
		cancel(nil)
		watch.Wait()
	}
}

// place returns the current owner of id according to the router. It returns the zero
// Member if there is none, or if the kind is strict, since strictKinds.claim checks
// those.
func (t *activations) place(id Identity) (owner Member) {
	if kind := t.kinds[id.Kind]; t.node.router != nil && kind != nil && !kind.strict {
		owner, _ = t.node.router.Route(id)
	}
	return owner
}

// handoffPending reports whether a previous owner may still have an activation of id.
func (t *activations) handoffPending(id Identity) bool {
	if t.node.eventualHandoff.previous.left() == nil {
		return false
	}
	a, _, kind, _ := t.find(id)
	return a == nil && kind != nil && !kind.strict
}

// mustWait reports whether activating id would have to wait.
func (t *activations) mustWait(id Identity) bool {
	pause, _ := t.failures.last(id)
	return pause > 0 || t.handoffPending(id)
}

// previousOwners is the set of members that may still host identities that this node now
// owns. The zero value is ready to use, and it is safe for concurrent use.
type previousOwners struct {
	some atomic.Bool // whether since has any entries

	mu    sync.Mutex
	since map[string]time.Time // when each member was added, by ID
}

// add adds members to the set, and reports whether it was empty before.
func (f *previousOwners) add(members []string) (first bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	first = len(f.since) == 0
	if f.since == nil {
		f.since = make(map[string]time.Time)
	}
	for _, id := range members {
		f.since[id] = time.Now()
	}
	f.some.Store(len(f.since) > 0)
	return first
}

// released removes the members that confirmed a request sent at the given time. It keeps
// any that were added again later, since the request did not cover the newer handoff.
func (f *previousOwners) released(list map[string]bool, asked time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.since, func(id string, since time.Time) bool { return list[id] && !since.After(asked) })
	f.some.Store(len(f.since) > 0)
}

// late reports whether member has been in the set for longer than endTimeout.
func (f *previousOwners) late(member string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	since, counts := f.since[member]
	return counts && time.Since(since) > endTimeout
}

// drop removes the members that satisfy the predicate, and those whose entries have
// expired.
func (f *previousOwners) drop(is func(member string) bool) {
	if !f.some.Load() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.since, func(id string, since time.Time) bool { return is(id) || time.Since(since) > releaseGiveUp })
	f.some.Store(len(f.since) > 0)
}

// left returns the sorted IDs of the members in the set.
func (f *previousOwners) left() []string {
	if !f.some.Load() {
		return nil // the common case
	}
	f.drop(func(string) bool { return false })
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.since))
}
