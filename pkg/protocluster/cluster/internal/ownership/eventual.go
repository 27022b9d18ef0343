package ownership

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/gossip"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

const (
	releaseTimeout = time.Second        // how long a member waits before replying that it is still busy
	answerTimeout  = 2 * releaseTimeout // a member that has not replied by then counts as unreachable

	// endTimeout is how long a new owner lets reachable previous owners end their
	// activations gracefully.
	endTimeout = 10 * time.Second
	// releaseGiveUp is how long it keeps asking them before it gives up.
	releaseGiveUp = 4 * endTimeout
)

// eventual is the protocol of eventual kinds. A new activation waits until the previous one
// has stopped, and therefore saved its state, provided that the previous owner is still
// reachable. A previous activation that takes too long is dropped, so that it cannot
// overwrite newer state.
type eventual struct {
	*Config
	previous previousOwners // members that may still host identities that this member now owns
}

func (s *eventual) tryClaim(id identity, mark uint64) (activation.Claim, bool) {
	if s.handoffPending(id) {
		return activation.Claim{}, false
	}
	c, err := s.claim(id, mark)
	return c, err == nil
}

func (s *eventual) activate(ctx context.Context, id identity, mark uint64) (*actor.PID, error) {
	here := s.Table.Kinds[id.Kind] != nil && s.owns(id)
	for {
		if err := s.Table.Failures.Wait(ctx, id, mark); err != nil {
			return nil, err
		}
		if s.handoffPending(id) {
			if err := s.awaitHandoff(ctx, id); err != nil {
				return nil, err
			}
		}
		if now, _ := s.route(id); here && now.ID != s.Roster.Self().ID { // the next activation belongs on the new owner
			return nil, s.Errors.Moved(id, now, s.Roster.View().Epoch)
		}
		c, err := s.claim(id, mark)
		if err != nil {
			return nil, err
		}
		if pid, err := c.Await(ctx); pid != nil || err != nil {
			return pid, err
		}
	}
}

// claim returns the activation of id, creating it if necessary.
func (s *eventual) claim(id identity, mark uint64) (activation.Claim, error) {
	c, kind, err := s.Table.Find(id)
	if kind == nil {
		return c, err
	}
	return s.Table.Begin(id, kind, mark, nil, actor.Token{})
}

// handoffPending reports whether a previous owner may still have an activation of id.
func (s *eventual) handoffPending(id identity) bool {
	if s.previous.left() == nil {
		return false
	}
	_, kind, _ := s.Table.Find(id)
	return kind != nil
}

// awaitHandoff waits until any activation of id on a previous owner has stopped. It fails
// if id moves away from this member or has just done so, since the new owner would never
// release it.
func (s *eventual) awaitHandoff(ctx context.Context, id identity) (moved error) {
	here, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	if owner, _ := s.route(id); owner.ID != "" { // otherwise the lookup has no Router
		self := s.Roster.Self().ID
		watch.Go(func() {
			for view := range s.Roster.Watch(here) {
				if now, _ := s.route(id); now.ID != self {
					moved = s.Errors.Moved(id, now, view.Epoch)
					cancel()
					return
				}
			}
		})
	}
	s.awaitRelease(here, id.Grain())
	cancel()
	watch.Wait()
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("cluster: %s is waiting on %s for its activation on another member to stop: %w (%w)",
			id.Text(), s.Roster.Self().Address, err, actor.ErrNotDelivered)
	}
	return moved
}

// awaitRelease waits until no previous owner has an activation of grain, or until ctx is
// done. It does not wait for unreachable members.
func (s *eventual) awaitRelease(ctx context.Context, grain string) {
	query := &clusterpb.ReleaseRequest{Grain: grain, Heir: s.Roster.Self().ID}
	began := time.Now()
	asked := s.askViaRelays(ctx, query, s.remaining(nil)) // members that need not be asked again
	for ctx.Err() == nil {
		answers, insists := make(map[string]*actor.Future), make(map[string]bool)
		for _, m := range s.remaining(asked) {
			id := m.GetId()
			insists[id] = s.previous.late(id)
			request := &clusterpb.ReleaseRequest{Grain: grain, Heir: s.Roster.Self().ID, Insist: insists[id]}
			answers[id] = s.System.RequestFuture(roster.Endpoint(m.GetAddress()), request, answerTimeout)
		}
		if len(answers) == 0 {
			break
		}
		again := false
		for id, f := range answers {
			reply, err := f.Wait(ctx)
			r, _ := reply.(*clusterpb.ReleaseReply)
			m, _ := s.Roster.View().Member(id)
			// a member that has stepped aside cannot be dialed
			hopeless := err != nil && (time.Since(began) > answerTimeout || m.Status == roster.Joining)
			asked[id] = err == nil && (!r.GetBusy() || insists[id]) || hopeless
			again = again || err != nil && !asked[id] // the connection may need to be reestablished
		}
		if again {
			background.Sleep(ctx, releaseTimeout/50)
		}
	}
}

// prepare records which members this one takes identities from in view, which is about to
// be installed. These are all other members if this one is coming up, and otherwise those
// that are leaving or stepping aside.
func (s *eventual) prepare(view *roster.View) {
	if s.Roster.Client {
		return
	}
	old, self := s.Roster.View(), s.Roster.Self().ID
	was, _ := old.Member(self)
	is, _ := view.Member(self)
	var from []roster.Member
	for _, m := range view.Members {
		before, _ := old.Member(m.ID)
		// A member that goes from up to joining is stepping aside.
		gives := m.Status == roster.Leaving && before.Status != roster.Leaving || m.Status == roster.Joining && before.Status == roster.Up
		if gives || is.Status == roster.Up && was.Status != roster.Up {
			from = append(from, m)
		}
	}
	s.previous.drop(func(id string) bool { return !view.Has(id) })
	s.takeOver(from)
}

// takeOver makes new activations wait for the given members, until those have released
// everything that this member now owns. It does nothing if this node hosts no eventual
// kind, which avoids a connection to every member.
func (s *eventual) takeOver(from []roster.Member) {
	if !slices.ContainsFunc(slices.Collect(maps.Values(s.Table.Kinds)), func(k *activation.Kind) bool { return !k.Strict }) {
		return
	}
	var ids []string
	for _, m := range from {
		if m.ID != s.Roster.Self().ID {
			ids = append(ids, m.ID)
		}
	}
	if len(ids) == 0 || !s.previous.add(ids) { // a task that is already running will ask these members too
		return
	}
	s.Tasks.Go("await release", func(ctx context.Context) {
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
func (s *eventual) askAll(ctx context.Context) {
	query, began := &clusterpb.ReleaseRequest{Heir: s.Roster.Self().ID}, time.Now()
	done := s.askViaRelays(ctx, query, s.remaining(nil))
	s.previous.released(done, began) // record these right away, since the others may still be saving
	answers := make(map[string]*actor.Future)
	for _, m := range s.remaining(done) {
		answers[m.GetId()] = s.System.RequestFuture(roster.Endpoint(m.GetAddress()), query, answerTimeout)
	}
	for id, f := range answers {
		reply, err := f.Wait(ctx)
		r, _ := reply.(*clusterpb.ReleaseReply)
		done[id] = err == nil && !r.GetBusy()
	}
	s.previous.released(done, began)
}

// remaining returns the previous owners that are in the view and not in asked, in ring
// order starting after this member.
func (s *eventual) remaining(asked map[string]bool) (list []*clusterpb.Neighbour) {
	left, members := s.previous.left(), s.Roster.View().Members
	self := slices.IndexFunc(members, func(m roster.Member) bool { return m.ID == s.Roster.Self().ID })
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
// gains nothing, and it asks none of them.
func (s *eventual) askViaRelays(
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
func (s *eventual) pass(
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
		answers[i] = s.System.RequestFuture(roster.Endpoint(list[finger-1].GetAddress()), request, limit)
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
func (s *eventual) release(ctx context.Context, m *clusterpb.ReleaseRequest, from string) *clusterpb.ReleaseReply {
	limit := releaseTimeout
	if deadline, limited := ctx.Deadline(); limited {
		limit = min(limit, time.Until(deadline)*7/8) // leave time for the reply to travel
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	id, one := activation.ParseGrain(m.GetGrain())
	taken := func(v *roster.View) bool {
		heir, _ := v.Member(m.GetHeir())
		// the new owner may have learned before this view did that this member is no
		// longer up
		self, _ := v.Member(s.Roster.Self().ID)
		return heir.Status == roster.Up && (self.Status == roster.Up) == (s.Roster.Self().Status == roster.Up) && (!one || !s.owns(id))
	}
	if !s.Roster.Await(ctx, taken) {
		return &clusterpb.ReleaseReply{Busy: true}
	}
	var also []string
	var asking sync.WaitGroup
	if len(m.GetOthers()) > 0 { // by now they probably see the new owner too
		asking.Go(func() { also = s.pass(ctx, m, m.GetOthers(), limit*7/8) })
	}
	var list []*activation.Activation
	if one {
		list = s.Table.Only(id, false)
	} else {
		list = s.Table.Filter((*activation.Activation).Eventual)
	}
	if heir, _ := s.Roster.View().Member(m.GetHeir()); one && m.GetInsist() && heir.Address == from {
		s.Table.Drop(list)
	}
	gone := s.Table.AwaitEnding(ctx, list)
	asking.Wait()
	return &clusterpb.ReleaseReply{Released: gone, Busy: !gone, Also: also}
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
