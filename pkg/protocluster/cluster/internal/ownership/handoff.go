package ownership

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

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
	tasks *background.Tasks // runs one task per release request
	ask   askToRelease

	mu      sync.Mutex
	waiting map[identity]int
}

// askToRelease asks a member to release id in a view, directly or through another member. It returns an error if no answer came.
type askToRelease func(ctx context.Context, id identity, of membership.Answer, indirect bool) (ruling, error)

// A ruling is what a member has answered to a release request. The zero value is a refusal.
type ruling struct {
	released bool
	staying  *actor.PID // the activation, if it is staying on that member
}

// An answer is a ruling, with the member and view that it is from.
type answer struct {
	membership.Answer
	ruling
}

func newHandoffs(tasks *background.Tasks, ask askToRelease) *handoffs {
	return &handoffs{tasks: tasks, ask: ask, waiting: make(map[identity]int)}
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
		all: hs, id: id, deadline: time.Now().Add(handoffTimeout), answers: make(chan answer), over: make(chan struct{}),
	}
}

func (hs *handoffs) end(id identity) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if hs.waiting[id]--; hs.waiting[id] == 0 {
		delete(hs.waiting, id)
	}
}

// handoff is one lookup's wait for one identity. It is not safe for concurrent use. A
// nil value means that the wait has not started.
type handoff struct {
	all      *handoffs
	id       identity
	deadline time.Time
	stamp    sealedview.Stamp    // the view that the next two fields refer to
	asked    map[string]bool     // members that have been asked
	got      []membership.Answer // confirmations received so far
	staying  *actor.PID          // set once a member has answered that the activation is staying there
	answers  chan answer
	over     chan struct{}
}

// close ends the wait.
func (h *handoff) close() {
	if h != nil {
		close(h.over)
		h.all.end(h.id)
	}
}

// confirmations returns the release confirmations received so far.
func (h *handoff) confirmations() []membership.Answer {
	if h == nil {
		return nil
	}
	return h.got
}

// wait sends a release request to each member that blocked the claim c. It returns nil
// when the claim should be retried or h.staying is set, or an error if the handoff times out or ctx is done.
func (h *handoff) wait(ctx context.Context, c membership.Claimed) error {
	if h.stamp != c.Stamp {
		h.stamp, h.asked, h.got = c.Stamp, make(map[string]bool), nil
	}
	for _, member := range c.Owing {
		if !h.asked[member] {
			h.asked[member] = true
			h.send(membership.Answer{View: h.stamp, Member: member})
		}
	}
	enough := time.NewTimer(time.Until(h.deadline))
	defer enough.Stop()
	select {
	case a := <-h.answers:
		if a.released {
			h.got = append(h.got, a.Answer)
		}
		h.staying = a.staying
	case <-c.Changed:
	case <-enough.C:
		return errHandoffTimeout
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// send asks one member to release the identity. If it refuses, the lookup falls back to waiting for that member's barrier. If
// it is slow to answer, the link to it may be down, so send also asks it through another member.
func (h *handoff) send(a membership.Answer) {
	h.all.tasks.Go("handoff", func(ctx context.Context) {
		ctx, cancel := context.WithDeadline(ctx, h.deadline)
		var asking sync.WaitGroup
		defer asking.Wait()
		defer cancel()
		asking.Go(func() {
			if background.Sleep(ctx, relayAfter) && h.ask(ctx, a, true) {
				cancel()
			}
		})
		h.ask(ctx, a, false)
	})
}

// ask passes a member's ruling to wait, and reports whether there was one.
func (h *handoff) ask(ctx context.Context, a membership.Answer, indirect bool) bool {
	r, _ := insist(ctx, func() (ruling, error) {
		select {
		case <-h.over:
			return ruling{}, nil
		default:
			return h.all.ask(ctx, h.id, a, indirect)
		}
	})
	if r == (ruling{}) {
		return false
	}
	select {
	case h.answers <- answer{a, r}:
	case <-h.over:
	case <-ctx.Done():
	}
	return true
}

// insist calls try until it succeeds, it fails permanently or ctx is done. A barrier is no fallback for a lost
// message, because a stay may withhold it for long.
func insist[T any](ctx context.Context, try func() (T, error)) (T, error) {
	for tries := 1; ; tries++ {
		result, err := try()
		if err == nil || errors.Is(err, actor.ErrPermanent) || !background.Sleep(ctx, backoff.Delay(tries, minResend, maxResend)) {
			return result, err
		}
	}
}
