package ownership

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// This file is the new owner's side of a strict handoff. A lookup asks each previous owner to release its identity, and waits for their
// replies. release.go has the other side.
//
// A membership.Release names a member and a view. One that is called wanted is only being asked for. It becomes proof once that member
// has confirmed it, and only then enters handoff.releases.

const (
	// handoffTimeout is how long a lookup waits for previous owners to release an
	// identity.
	handoffTimeout = 5 * time.Second
	// maxHandoffWaiters is the maximum number of lookups that may wait for one identity.
	maxHandoffWaiters = 64
	// relayAfter is how long a lookup waits for a previous owner before it also asks through another member.
	relayAfter = 500 * time.Millisecond
	// minResend and maxResend bound the backoff after a message was lost.
	minResend, maxResend = 10 * time.Millisecond, 250 * time.Millisecond
)

// errHandoffTimeout reports that handoffTimeout has passed.
var errHandoffTimeout = errors.New("the handoff timed out")

// handoffs tracks the lookups on this node that are waiting for a handoff. It is safe
// for concurrent use.
type handoffs struct {
	tasks   *background.Tasks // runs one task per release request
	askOnce askToRelease

	mu      sync.Mutex
	waiting map[identity]int
}

// askToRelease asks a member to release id in a view, directly or through another member. It returns an error if no answer came.
type askToRelease func(ctx context.Context, id identity, wanted membership.Release, indirect bool) (releaseResult, error)

// A releaseResult is what a member has replied to a release request. The zero value is a refusal.
type releaseResult struct {
	released   bool
	deferredAt *actor.PID // the activation, if it keeps running on that member, which has deferred its handoff
}

// A memberResult is a releaseResult, with the member and view that it is from.
type memberResult struct {
	releaseResult

	from membership.Release // the release that was wanted; it is confirmed only if released is set
}

func newHandoffs(tasks *background.Tasks, ask askToRelease) *handoffs {
	return &handoffs{tasks: tasks, askOnce: ask, waiting: make(map[identity]int)}
}

// begin starts a wait for id, which the caller must close. It returns nil if too many
// lookups are already waiting for id.
func (hs *handoffs) begin(id identity) *handoff {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if hs.waiting[id] >= maxHandoffWaiters {
		return nil
	}
	hs.waiting[id]++
	return &handoff{
		all: hs, id: id, deadline: time.Now().Add(handoffTimeout), results: make(chan memberResult), closed: make(chan struct{}),
	}
}

func (hs *handoffs) end(id identity) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.waiting[id]--
	if hs.waiting[id] == 0 {
		delete(hs.waiting, id)
	}
}

// handoff is one lookup's wait for one identity. It is not safe for concurrent use. A
// nil value means that the wait has not started.
type handoff struct {
	all        *handoffs
	id         identity
	deadline   time.Time
	stamp      sealedview.Stamp     // the view that the next two fields refer to
	asked      map[string]bool      // members that have been asked
	releases   []membership.Release // those received so far
	deferredAt *actor.PID           // set once a member has replied that it has deferred the handoff
	results    chan memberResult
	closed     chan struct{}
}

// close ends the wait.
func (h *handoff) close() {
	if h != nil {
		close(h.closed)
		h.all.end(h.id)
	}
}

// releasesSoFar returns the releases received so far.
func (h *handoff) releasesSoFar() []membership.Release {
	if h == nil {
		return nil
	}
	return h.releases
}

// wait sends a release request to each member that blocked is waiting for, unless it has already. It returns nil once another attempt
// to acquire the identity may succeed, or h.deferredAt is set. It returns an error if the handoff times out or ctx is done.
func (h *handoff) wait(ctx context.Context, blocked membership.AcquireResult) error {
	if isNewView := h.stamp != blocked.Stamp; isNewView { // a release counts only in its own view
		h.stamp = blocked.Stamp
		h.asked = make(map[string]bool)
		h.releases = nil
	}
	for _, member := range blocked.PendingReleases {
		if !h.asked[member] {
			h.asked[member] = true
			h.startAsking(membership.Release{View: h.stamp, Member: member})
		}
	}

	select {
	case result := <-h.results:
		if result.released {
			h.releases = append(h.releases, result.from)
		}
		h.deferredAt = result.deferredAt
	case <-blocked.Changed: // such as by a barrier or a new view
	case <-time.After(time.Until(h.deadline)):
		return errHandoffTimeout
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// startAsking starts a task that asks one member to release the identity. If it refuses, the lookup falls back to waiting for that member's
// barrier. If it is slow to answer, the link to it may be down, so it is also asked through another member.
func (h *handoff) startAsking(wanted membership.Release) {
	h.all.tasks.Go("handoff", func(ctx context.Context) {
		ctx, cancel := context.WithDeadline(ctx, h.deadline)
		var asking sync.WaitGroup
		defer asking.Wait()
		defer cancel()
		asking.Go(func() {
			if background.Sleep(ctx, relayAfter) && h.askAndReport(ctx, wanted, true) {
				cancel()
			}
		})
		h.askAndReport(ctx, wanted, false)
	})
}

// askAndReport asks a member until it replies, and passes the result to wait. It returns false after a refusal, or if no reply came.
func (h *handoff) askAndReport(ctx context.Context, wanted membership.Release, indirect bool) bool {
	result, _ := retry(ctx, func() (releaseResult, error) {
		select {
		case <-h.closed:
			return releaseResult{}, nil
		default:
			return h.all.askOnce(ctx, h.id, wanted, indirect)
		}
	})
	if result == (releaseResult{}) {
		return false
	}
	select {
	case h.results <- memberResult{result, wanted}:
	case <-h.closed:
	case <-ctx.Done():
	}
	return true
}

// retry calls try until it succeeds, it fails permanently or ctx is done. A barrier is no fallback for a lost
// message, because a deferral may withhold it for long.
func retry[T any](ctx context.Context, try func() (T, error)) (T, error) {
	for tries := 1; ; tries++ {
		result, err := try()
		if err == nil || errors.Is(err, actor.ErrPermanent) || !background.Sleep(ctx, backoff.Delay(tries, minResend, maxResend)) {
			return result, err
		}
	}
}

// awaitHandoff asks the previous owners to release an identity, and waits until another
// attempt to acquire it may succeed. If w is nil, it starts a new wait, which the caller must close.
func (s *strict) awaitHandoff(ctx context.Context, w *handoff, id identity, cause *unreleasedError) (*handoff, error) {
	if w == nil {
		w = s.handoffs.begin(id)
	}
	if w == nil {
		return nil, &actor.RejectedError{Reason: fmt.Errorf("cluster: %d lookups are already waiting for the handoff of %s: %w",
			maxHandoffWaiters, id.Text(), actor.ErrNotDelivered)}
	}
	if err := w.wait(ctx, cause.result); err != nil {
		return w, fmt.Errorf("%w: %w", cause.error, err)
	}
	return w, nil
}

// requestRelease implements askToRelease with a message.
func (s *strict) requestRelease(ctx context.Context, id identity, wanted membership.Release, indirect bool) (releaseResult, error) {
	installed := s.leased.installed()
	m, ok := installed.Member(wanted.Member)
	if !ok || installed.Stamp != wanted.View {
		return releaseResult{}, nil
	}
	to := m
	request := peermsg.ReleaseStrict(id.Grain(), wanted.View)
	if indirect {
		self := s.Roster.Self().ID
		relays := slices.DeleteFunc(slices.Clone(installed.Members), func(o roster.Member) bool { return o.ID == m.ID || o.ID == self })
		if len(relays) == 0 {
			return releaseResult{}, nil
		}
		to = relays[rand.IntN(len(relays))]
		request = peermsg.RelayStrict(id.Grain(), wanted.View, &clusterpb.Neighbour{Id: m.ID, Address: m.Address})
	}
	reply, err := s.roundTrip(ctx, to, request)
	relayedFrom := reply.GetAlso()                       // a relay lists the member whose reply it passes on
	if indirect && !slices.Contains(relayedFrom, m.ID) { // the reply is the relay's own, so it proves nothing about m
		return releaseResult{}, err
	}
	if !reply.GetStaying() {
		return releaseResult{released: reply.GetReleased()}, err
	}
	if reply.GetDeduplicates() { // otherwise callers would send their requests there without keys
		s.NoteDeduplicates(id.Kind, m.Address)
	}
	return releaseResult{deferredAt: activation.PID(id, m.Address)}, nil
}

// roundTrip sends m to a member once, and waits for its reply.
func (s *strict) roundTrip(ctx context.Context, to roster.Member, m *clusterpb.ReleaseRequest) (*clusterpb.ReleaseReply, error) {
	return actor.Ask[*clusterpb.ReleaseReply](ctx, s.System, roster.Endpoint(to.Address), m)
}
