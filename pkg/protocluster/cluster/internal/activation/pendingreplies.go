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
	o := a.pendingReplies.Load()
	if o == nil {
		o = &pendingReplies{deadlines: make(map[*actor.PID]time.Time)}
		a.pendingReplies.Store(o)
		ctx.System().Internal(hooks.Key{}).TrackReplies(ctx)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.deadlines) >= o.pruneAt {
		o.prune()
	}
	o.deadlines[caller] = deadline
}

// Answered records that caller has been sent its reply.
func (a *Activation) Answered(caller *actor.PID) {
	if o := a.pendingReplies.Load(); o != nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.deadlines, caller)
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
func (o *pendingReplies) waiting() []*actor.PID {
	if o == nil {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.prune()
	return slices.Collect(maps.Keys(o.deadlines))
}

// prune removes the callers that have stopped waiting. It requires o.mu to be held.
func (o *pendingReplies) prune() {
	now := time.Now()
	maps.DeleteFunc(o.deadlines, func(caller *actor.PID, deadline time.Time) bool {
		local := actor.FutureOf(caller)
		return deadline.Before(now) || local != nil && local.Completed()
	})
	o.pruneAt = 2*len(o.deadlines) + 16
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
