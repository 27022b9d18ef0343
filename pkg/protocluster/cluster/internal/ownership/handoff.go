package ownership

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// A handoff is one lookup's wait for the previous owners of a strict identity to release it. It runs on the new owner.
//
// A previous owner eventually releases all the identities that a view has moved, with one message called a barrier. That has to wait
// for its slowest activation, so a lookup asks for just the identity that it needs:
//
//  1. strict.acquire finds that a previous owner has not released the identity, and the lookup begins a handoff.
//  2. The method wait sends that member a release request, and waits for news.
//  3. The member stops its activation, and confirms the release. Then wait records the release, and returns.
//  4. The lookup calls strict.acquire again, with the releases so far. If one is still missing, it returns to step 2.
//
// Only the lookup's goroutine changes a handoff. The tasks that send the requests report to it through a channel.
type handoff struct {
	all      *handoffs // counts this handoff among those of the node
	id       identity
	deadline time.Time // when the lookup gives up

	// A release is valid only in the view for which it was given, so these start over with each new view.
	view     sealedview.Stamp     // identifies that view
	asked    map[string]bool      // the IDs of the members that have been asked
	releases []membership.Release // the releases that members have confirmed

	results chan releaseResult // carries the members' replies, other than refusals
	closed  chan struct{}      // is closed once the lookup has stopped waiting
}

// A releaseResult is a previous owner's reply to a release request. The zero value is a refusal.
type releaseResult struct {
	release    membership.Release // which member has released the identity, and in which view; zero unless it has
	deferredAt *actor.PID         // the member's activation, if it defers the handoff and keeps serving; otherwise nil
}

const (
	// handoffTimeout is how long a lookup waits for previous owners to release an identity.
	handoffTimeout = 5 * time.Second
	// relayAfter is how long a lookup waits for a previous owner's reply before it also asks through another member.
	relayAfter = 500 * time.Millisecond
	// maxHandoffWaiters is the maximum number of lookups that may wait for one identity.
	maxHandoffWaiters = 64
)

var errHandoffTimeout = errors.New("the handoff timed out")

// handoffs begins the handoffs of one node, and limits how many wait for each identity. It is safe for concurrent use.
type handoffs struct {
	tasks          *background.Tasks // runs one task for each member that a handoff asks
	requestRelease releaseRequester

	mu      sync.Mutex
	waiting map[identity]int // the number of handoffs in progress for each identity
}

// A releaseRequester sends one request for the release that is wanted, which names a member and a view. If viaRelay is true, it sends
// the request through another member. It returns an error if no reply came. Except in tests, it is strict.requestRelease.
type releaseRequester func(ctx context.Context, id identity, wanted membership.Release, viaRelay bool) (releaseResult, error)

func newHandoffs(tasks *background.Tasks, requestRelease releaseRequester) *handoffs {
	return &handoffs{tasks: tasks, requestRelease: requestRelease, waiting: make(map[identity]int)}
}

// begin returns a new handoff for id, which the caller must close. It fails if too many lookups are already waiting for id.
func (hs *handoffs) begin(id identity) (*handoff, error) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if hs.waiting[id] >= maxHandoffWaiters {
		return nil, &actor.RejectedError{Reason: fmt.Errorf("cluster: %d lookups are already waiting for the handoff of %s: %w",
			maxHandoffWaiters, id.Text(), actor.ErrNotDelivered)}
	}

	hs.waiting[id]++
	return &handoff{
		all:      hs,
		id:       id,
		deadline: time.Now().Add(handoffTimeout),
		results:  make(chan releaseResult),
		closed:   make(chan struct{}),
	}, nil
}

// wait asks each previous owner that unreleased names, unless it has already done so in this view, and waits for the next piece of news.
// It returns one of these:
//
//   - Two nils, if another attempt to acquire the identity may succeed.
//   - The PID of the activation on a previous owner, if that member defers the handoff. The lookup's caller should use that PID.
//   - An error, if the handoff times out or ctx is done.
func (h *handoff) wait(ctx context.Context, unreleased *unreleasedError) (*actor.PID, error) {
	attempt := unreleased.result // of the latest attempt to acquire the identity
	if attempt.Stamp != h.view {
		h.view = attempt.Stamp
		h.asked = make(map[string]bool)
		h.releases = nil
	}

	for _, member := range attempt.PendingReleases {
		if !h.asked[member] {
			h.asked[member] = true
			h.startAsking(membership.Release{View: h.view, Member: member})
		}
	}

	var cause error
	select {
	case result := <-h.results:
		if result.deferredAt == nil {
			h.releases = append(h.releases, result.release)
		}
		return result.deferredAt, nil
	case <-attempt.Changed: // the membership has changed, as when a barrier or a new view arrives
		return nil, nil
	case <-time.After(time.Until(h.deadline)):
		cause = errHandoffTimeout
	case <-ctx.Done():
		cause = ctx.Err()
	}
	return nil, fmt.Errorf("%w: %w", unreleased.error, cause)
}

// startAsking starts a task that asks one member for the wanted release. If the member is slow to reply, the connection between the
// two members may be broken, so the task also asks through a third member, called a relay. If the member refuses, the lookup is left
// to wait for its barrier.
func (h *handoff) startAsking(wanted membership.Release) {
	const directly, viaRelay = false, true
	h.all.tasks.Go("handoff", func(ctx context.Context) {
		// When the direct request has ended, the task cancels the relayed one, and then waits for it.
		var relaying sync.WaitGroup
		defer relaying.Wait()
		ctx, cancel := context.WithDeadline(ctx, h.deadline)
		defer cancel()

		relaying.Go(func() {
			isSlow := background.Sleep(ctx, relayAfter)
			if isSlow && h.askAndReport(ctx, wanted, viaRelay) {
				cancel() // the direct request is no longer needed
			}
		})
		h.askAndReport(ctx, wanted, directly)
	})
}

// askAndReport repeats a release request until a reply comes, and passes the reply to the method wait. It returns false, and passes
// nothing, if the reply is a refusal or none came.
func (h *handoff) askAndReport(ctx context.Context, wanted membership.Release, viaRelay bool) bool {
	var refusal releaseResult
	result, _ := retry(ctx, func() (releaseResult, error) {
		select {
		case <-h.closed: // the lookup no longer needs a reply, so stop retrying
			return refusal, nil
		default:
			return h.all.requestRelease(ctx, h.id, wanted, viaRelay)
		}
	})
	if result == refusal {
		return false
	}

	select {
	case h.results <- result:
	case <-h.closed:
	case <-ctx.Done():
	}
	return true
}

// releasesSoFar returns the releases that members have confirmed. A nil handoff, which has not begun, has none.
func (h *handoff) releasesSoFar() []membership.Release {
	if h == nil {
		return nil
	}
	return h.releases
}

// close ends the handoff, so that its tasks send no further requests. It does nothing if h is nil.
func (h *handoff) close() {
	if h == nil {
		return
	}
	close(h.closed)

	hs := h.all
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.waiting[h.id]--
	if hs.waiting[h.id] == 0 {
		delete(hs.waiting, h.id)
	}
}
