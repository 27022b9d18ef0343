package activation

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// pendingReplies are the callers whose methods have returned grain.ErrLater. The next activation knows nothing of them, so they get
// an error when this one ends, as they would if its member crashed.
type pendingReplies struct {
	mu        sync.Mutex
	deadlines map[*actor.PID]time.Time // by caller
	pruneAt   int                      // the number of callers at which they are next pruned
}

// Owe records that the handler of ctx is returning without a reply. Only the actor may call it.
func (a *Activation) Owe(ctx actor.Context) {
	caller := ctx.Sender()
	passedOn := a.passedOn.Swap(nil) == caller
	deadline, waits := ctx.Deadline() // a posted call has none
	if passedOn || !waits || !isFuture(caller) {
		return
	}
	pending := a.pendingReplies.Load()
	if pending == nil {
		pending = &pendingReplies{deadlines: make(map[*actor.PID]time.Time)}
		a.pendingReplies.Store(pending)
		ctx.System().Internal(hooks.Key{}).TrackReplies(ctx)
	}
	pending.mu.Lock()
	defer pending.mu.Unlock()
	if len(pending.deadlines) >= pending.pruneAt {
		pending.prune()
	}
	pending.deadlines[caller] = deadline
}

// Answered records that caller has been sent its reply.
func (a *Activation) Answered(caller *actor.PID) {
	if pending := a.pendingReplies.Load(); pending != nil {
		pending.mu.Lock()
		defer pending.mu.Unlock()
		delete(pending.deadlines, caller)
	}
}

// PassedOn records that another actor, the stash or a continuation has taken over the request of caller.
func (a *Activation) PassedOn(caller *actor.PID) {
	a.passedOn.Store(caller)
	a.Answered(caller)
}

// OwesReplies reports whether any caller may still be waiting.
func (a *Activation) OwesReplies() bool { return len(a.pendingReplies.Load().waiting()) > 0 }

// waiting returns the callers that may still be waiting. The receiver may be nil.
func (p *pendingReplies) waiting() []*actor.PID {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.prune()
	return slices.Collect(maps.Keys(p.deadlines))
}

// prune removes the callers that have stopped waiting. It requires p.mu to be held.
func (p *pendingReplies) prune() {
	now := time.Now()
	maps.DeleteFunc(p.deadlines, func(caller *actor.PID, deadline time.Time) bool {
		local := actor.FutureOf(caller)
		return deadline.Before(now) || local != nil && local.Completed()
	})
	p.pruneAt = 2*len(p.deadlines) + 16
}

// failPendingReplies fails the requests that are waiting for an instance that has ended. One of its goroutines may be about to
// reply, so they first get as much time as a request in grain.Await.
func (a *Activation) failPendingReplies() {
	callers := a.pendingReplies.Load().waiting()
	if len(callers) == 0 {
		return
	}
	why := fmt.Errorf("%w: %s moved, stopped or restarted before it replied", actor.ErrUnknownOutcome, a.ID.Text())
	time.AfterFunc(grains.InterruptAfter, func() {
		for _, caller := range callers {
			a.Answered(caller)
			_ = a.table.System.TrySend(caller, &actor.RejectedError{Reason: why}) // a caller keeps its first reply
		}
	})
}
