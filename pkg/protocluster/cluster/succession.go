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

// An eventual kind's activation waits until the one before has ended, and so saved,
// where that lives and can be asked: on members that had the identity in the view
// before. One that takes too long is dropped, so that it does not save old state over
// that of the next. For strict kinds handover.go sees to that, and to more.

const (
	releaseTimeout = time.Second        // how long a member takes at most to say that it is busy yet
	answerTimeout  = 2 * releaseTimeout // who has not answered by then cannot be asked

	// endTimeout is how long a member that has taken identities over lets those end their
	// activations who had them before, and can be asked.
	endTimeout = 10 * time.Second
	// askFormers is how long it asks them at all.
	askFormers = 4 * endTimeout
)

// succession is what this node takes over from others, and others from it, of the
// eventual kinds.
type succession struct {
	node    *node
	formers formerOwners // may have activations of what is this member's by now
}

// prepare notes from whom what a view that is about to be installed gives to this
// member: from all others when it is up itself, and from each that leaves or steps aside.
func (s *succession) prepare(view *View) {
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
		gives := m.Status == Leaving && before.Status != Leaving || m.Status == Joining && before.Status == Up // it steps aside
		if gives || is.Status == Up && was.Status != Up {
			from = append(from, m)
		}
	}
	s.formers.drop(func(id string) bool { _, in := view.Member(id); return !in })
	s.takeOver(from)
}

// takeOver has activations wait for those of these members, until they have none left
// that is this member's. Without an eventual kind here there are none, and nobody is asked:
// that would take a connection to each.
func (s *succession) takeOver(from []Member) {
	n := s.node
	if !n.activations.hostEventual() {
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
	if !s.formers.add(ids) { // who asks those before asks these as well
		return
	}
	n.tasks.Go("await release", func(ctx context.Context) {
		for len(s.formers.left()) > 0 {
			s.askAll(ctx)
			if !background.Sleep(ctx, releaseTimeout/10) {
				return
			}
		}
	})
}

// askAll asks each former owner once. Who has nothing left that is this member's is none from
// then on.
func (s *succession) askAll(ctx context.Context) {
	n := s.node
	question, began := &clusterpb.ReleaseRequest{Heir: n.Self().ID}, time.Now()
	done := s.canvass(ctx, question, s.unasked(nil))
	s.formers.released(done, began) // at once, as others may still save
	answers := make(map[string]*actor.Future)
	for _, m := range s.unasked(done) {
		answers[m.GetId()] = n.system.RequestFuture(actor.NewPID(m.GetAddress(), endpointName), question, answerTimeout)
	}
	for id, f := range answers {
		reply, err := f.Wait(ctx)
		r, _ := reply.(*clusterpb.ReleaseReply)
		done[id] = err == nil && !r.GetBusy()
	}
	s.formers.released(done, began)
}

// awaitRelease waits until no member that may still have an activation of a grain has one, or
// until ctx ends. Who cannot be asked is not waited for.
func (s *succession) awaitRelease(ctx context.Context, grain string) {
	n := s.node
	question := &clusterpb.ReleaseRequest{Grain: grain, Heir: n.Self().ID}
	began := time.Now()
	asked := s.canvass(ctx, question, s.unasked(nil)) // with success, or in vain
	for ctx.Err() == nil {
		answers, insists := make(map[string]*actor.Future), make(map[string]bool)
		for _, m := range s.unasked(asked) {
			id := m.GetId()
			insists[id] = s.formers.late(id)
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
			hopeless := err != nil && (time.Since(began) > answerTimeout || m.Status == Joining) // who steps aside cannot be dialled
			asked[id] = err == nil && (!r.GetBusy() || insists[id]) || hopeless
			again = again || err != nil && !asked[id] // the connection may have to be made anew
		}
		if again {
			background.Sleep(ctx, releaseTimeout/50)
		}
	}
}

// unasked are the former owners in the view that were not asked yet, from the one behind this
// member on.
func (s *succession) unasked(asked map[string]bool) (those []*clusterpb.Neighbour) {
	n := s.node
	left, members := s.formers.left(), n.View().Members
	self := slices.IndexFunc(members, func(m Member) bool { return m.ID == n.Self().ID })
	for i := range members {
		m := members[(self+1+i)%len(members)]
		if _, is := slices.BinarySearch(left, m.ID); is && !asked[m.ID] {
			those = append(those, &clusterpb.Neighbour{Id: m.ID, Address: m.Address})
		}
	}
	return those
}

// canvass asks members once, by way of each other, and returns who has said within
// releaseTimeout that nothing is left there. If they are few, there is nothing to gain by
// that, and nobody is asked.
func (s *succession) canvass(ctx context.Context, question *clusterpb.ReleaseRequest, those []*clusterpb.Neighbour) (gone map[string]bool) {
	gone = make(map[string]bool)
	if len(those) <= gossip.Peers {
		return gone
	}
	for _, id := range s.pass(ctx, question, those, releaseTimeout) {
		gone[id] = true
	}
	return gone
}

// pass has the fingers among those ask the ones behind them, and returns who has said in time
// that nothing is left there.
func (s *succession) pass(
	ctx context.Context, question *clusterpb.ReleaseRequest, those []*clusterpb.Neighbour, limit time.Duration,
) (gone []string) {
	fingers := gossip.Fingers(len(those) + 1)
	answers := make([]*actor.Future, len(fingers))
	for i, finger := range fingers {
		behind := those[finger:]
		if i+1 < len(fingers) {
			behind = those[finger : fingers[i+1]-1]
		}
		request := &clusterpb.ReleaseRequest{Grain: question.GetGrain(), Heir: question.GetHeir(), Others: behind}
		answers[i] = s.node.system.RequestFuture(actor.NewPID(those[finger-1].GetAddress(), endpointName), request, limit)
	}
	for i, f := range answers {
		reply, err := f.Wait(ctx)
		r, ok := reply.(*clusterpb.ReleaseReply)
		if err != nil || !ok {
			continue
		}
		if gone = append(gone, r.GetAlso()...); !r.GetBusy() {
			gone = append(gone, those[fingers[i]-1].GetId())
		}
	}
	return gone
}

// release answers the heir of an identity, or of all that it has taken over if the grain
// is none, once nothing of it is left here, and for the others that it is to ask.
func (s *succession) release(ctx context.Context, m *clusterpb.ReleaseRequest, from string) *clusterpb.ReleaseReply {
	n := s.node
	limit := releaseTimeout
	if deadline, limited := ctx.Deadline(); limited {
		limit = min(limit, time.Until(deadline)*7/8) // the answer takes time as well
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	id, one := parseGrain(m.GetGrain())
	taken := func(v *View) bool {
		heir, _ := v.Member(m.GetHeir())
		self, _ := v.Member(n.Self().ID) // which is up no more, perhaps, as the heir may know before
		return heir.Status == Up && (self.Status == Up) == (n.Self().Status == Up) && (!one || n.router == nil || !n.owns(id))
	}
	if n.awaitView(ctx, "", taken) != nil {
		return &clusterpb.ReleaseReply{Busy: true}
	}
	var also []string
	var asking sync.WaitGroup
	if len(m.GetOthers()) > 0 { // who see the heir by now, as this member does
		asking.Go(func() { also = s.pass(ctx, m, m.GetOthers(), limit*7/8) })
	}
	var those []*activation
	if one {
		those = n.activations.only(id, false)
	} else {
		those = n.activations.eventual()
	}
	if heir, _ := n.View().Member(m.GetHeir()); one && m.GetInsist() && heir.Address == from {
		n.activations.end(those, dropped)
	}
	gone := n.activations.gone(ctx, those)
	asking.Wait()
	return &clusterpb.ReleaseReply{Released: gone, Busy: !gone, Also: also}
}

// gone waits until those have ended that are ending now; false if ctx ends first.
func (t *activations) gone(ctx context.Context, those []*activation) bool {
	t.mu.Lock()
	those = slices.DeleteFunc(those, func(a *activation) bool { return !a.ending })
	t.mu.Unlock()
	return ended(ctx, those)
}

// awaitVacancy waits until id may be activated here: until it is not long ago any more that
// this failed, and until the activation before has ended elsewhere.
func (t *activations) awaitVacancy(ctx context.Context, id Identity, asked uint64) error {
	if why := t.failures.wait(ctx, id, asked); why != nil {
		return why
	}
	if !t.disputed(id) {
		return nil
	}
	here, done := t.whileHere(ctx, id)
	t.node.succession.awaitRelease(here, id.grain())
	done()
	if moved, ok := errors.AsType[*MovedError](context.Cause(here)); ok {
		return moved
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("cluster: %s waits on %s for its activation on another member to end: %w (%w)",
			id.text(), t.node.Self().Address, err, actor.ErrNotDelivered)
	}
	return nil
}

// whileHere returns a context that ends when id, which belongs to this member, belongs to
// another: that has no reason to give it up. The cause is a MovedError then. Call done.
func (t *activations) whileHere(ctx context.Context, id Identity) (here context.Context, done func()) {
	self := t.node.Self().ID
	if t.place(id).ID != self { // who asks for it may know a newer view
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

// place is where id of an eventual kind belongs now, as the router says; zero if there is none.
// Strict ones have their claim.
func (t *activations) place(id Identity) (owner Member) {
	if kind := t.kinds[id.Kind]; t.node.router != nil && kind != nil && !kind.strict {
		owner, _ = t.node.router.Route(id)
	}
	return owner
}

// disputed reports whether another member may still have an activation of id.
func (t *activations) disputed(id Identity) bool {
	if t.node.succession.formers.left() == nil {
		return false
	}
	a, _, kind, _ := t.find(id)
	return a == nil && kind != nil && !kind.strict
}

// mustWait reports whether an activation of id cannot begin at once.
func (t *activations) mustWait(id Identity) bool {
	pause, _ := t.failures.last(id)
	return pause > 0 || t.disputed(id)
}

// formerOwners are the members that may still have an activation of what is this node's by
// now. The zero value has none. Its methods may be called concurrently.
type formerOwners struct {
	some atomic.Bool // since is not empty

	mu    sync.Mutex
	since map[string]time.Time // by ID
}

// add has those members count from now on, for a while, and reports whether there were none
// before.
func (f *formerOwners) add(members []string) (first bool) {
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

// released has members count no more who have said since then that they have nothing left.
// What they have given up later, they were not asked for.
func (f *formerOwners) released(those map[string]bool, asked time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.since, func(id string, since time.Time) bool { return those[id] && !since.After(asked) })
	f.some.Store(len(f.since) > 0)
}

// late reports whether a member has had more than endTimeout.
func (f *formerOwners) late(member string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	since, counts := f.since[member]
	return counts && time.Since(since) > endTimeout
}

// drop has the members for which is holds count no more.
func (f *formerOwners) drop(is func(member string) bool) {
	if !f.some.Load() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.since, func(id string, since time.Time) bool { return is(id) || time.Since(since) > askFormers })
	f.some.Store(len(f.since) > 0)
}

// left returns the IDs of those that still count.
func (f *formerOwners) left() []string {
	if !f.some.Load() {
		return nil // in nearly every case
	}
	f.drop(func(string) bool { return false })
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.since))
}
