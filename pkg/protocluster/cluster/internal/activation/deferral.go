package activation

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// This file defers the handoff of a strict activation that has long-running calls, because interrupting those would repeat their work.
//
// A deferred activation keeps running on this member, for at most Config.DrainTime. It handles messages as usual, but admits no further
// posted or scheduled calls of the methods that have awaited. It remains in the table, so this member doesn't release its identity. It then
// moves like any other activation, so a deferral only postpones what a handoff does to requests and one-way messages.
//
// A deferral is never called off: if a later view assigns the identity to this member again, the next activation is here.
//
// Operators know a deferral as a stay, which is why inspect.Stay describes one.

// longCalls are the long-running calls of an activation, and its deferral for them. They are guarded by Table.mu.
type longCalls struct {
	running map[*grains.LongCall]struct{}
	until   time.Time // when the deferral ends, unless Table.deferralDeadline is earlier; zero unless one has begun
}

// BeginCall implements grains.Activation. It decides whether a posted or scheduled call runs here, or waits in the store for the
// next activation. Package state doesn't call it for a method that has succeeded and never awaited; such a call always runs.
//
// For a strict activation, it records c even if it doesn't admit it. Only EndCall or EndAllCalls removes that record.
func (a *Activation) BeginCall(c *grains.LongCall) (admitted bool) {
	if a.Eventual() {
		return true
	}
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	if a.calls == nil {
		a.calls = &longCalls{running: make(map[*grains.LongCall]struct{})}
	}
	a.calls.running[c] = struct{}{}
	// This process has yet to see an untried method await or succeed. Its call is admitted even during a deferral, because it may be
	// the one that cancels the slow call.
	if c.Untried {
		return a.life.move == noMove || a.life.isDeferred()
	}
	return a.life.move == noMove && !a.table.WindsDown()
}

// EndCall implements grains.Activation. It removes the record of one call.
func (a *Activation) EndCall(c *grains.LongCall) {
	a.removeCalls(func(calls *longCalls) { delete(calls.running, c) })
}

// EndAllCalls implements grains.Activation. It removes the records of all calls, and reports whether a deferral had begun.
func (a *Activation) EndAllCalls() (wasDeferred bool) {
	a.removeCalls(func(calls *longCalls) {
		clear(calls.running)
		wasDeferred = a.life.move >= deferring
	})
	return wasDeferred
}

// removeCalls calls remove with Table.mu held, and ends the deferral if no call is left.
func (a *Activation) removeCalls(remove func(*longCalls)) {
	a.table.mu.Lock()
	var wasDeferred, noneLeft bool
	if a.calls != nil {
		remove(a.calls)
		wasDeferred = a.life.move >= deferring
		noneLeft = len(a.calls.running) == 0
	}
	if noneLeft && !wasDeferred {
		a.calls = nil
	}
	a.table.mu.Unlock()
	if noneLeft && wasDeferred {
		a.table.EndDeferrals([]*Activation{a})
	}
}

// mayDefer reports whether a has long-running calls that nothing has begun to end. An eviction doesn't count, because the calls will
// make it spare a. It requires Table.mu to be held.
func (a *Activation) mayDefer() bool {
	return a.calls != nil && a.life.move != deferralOver && a.life.mayKeepServing()
}

// DeferHandoff is called for activations that have to move. It begins a deferral for each that needs one, and returns those that are
// deferred. They later move by themselves. The caller must end the others.
func (t *Table) DeferHandoff(list []*Activation) (deferred, others []*Activation) {
	until := time.Now().Add(t.maxDeferral())
	var newlyDeferred []*Activation
	t.mu.Lock()
	for _, a := range list {
		a.life.advance(mustMove)
		if !a.mayDefer() {
			others = append(others, a)
			continue
		}
		deferred = append(deferred, a)
		if a.life.advance(deferring) {
			a.calls.until = until
			newlyDeferred = append(newlyDeferred, a)
		}
	}
	t.mu.Unlock()
	if len(newlyDeferred) > 0 {
		t.deferralTimers.Add(1)
		t.Tasks.Go("stay", func(ctx context.Context) {
			defer t.deferralTimers.Add(-1)
			t.EndDeferrals(runningAt(ctx, until, newlyDeferred))
		})
	}
	return deferred, others
}

func (t *Table) maxDeferral() time.Duration { return max(t.DrainTime, grains.InterruptAfter) }

// EndDeferrals makes the deferred activations in list move now, and interrupts their long-running calls. It does not block.
func (t *Table) EndDeferrals(list []*Activation) {
	t.mu.Lock()
	list = slices.DeleteFunc(slices.Clone(list), func(a *Activation) bool { return !a.life.isDeferred() })
	for _, a := range list {
		a.life.advance(deferralOver)
	}
	t.mu.Unlock()
	for _, a := range list {
		t.System.Internal(hooks.Key{}).InterruptUpTo(a.pid, grains.Durable)
	}
	t.beginHandoff(list)
}

// DeferredPID returns the PID of id's activation if that is deferred on this member, and otherwise nil.
func (t *Table) DeferredPID(id Identity) *actor.PID {
	if t.deferralTimers.Load() == 0 {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if a := t.active[id]; a != nil && a.life.isDeferred() {
		return a.pid
	}
	return nil
}

// describeDeferral describes the deferral of a, or returns the zero value. Like describeCalls, it requires Table.mu to be held.
func (a *Activation) describeDeferral() inspect.Stay {
	if !a.life.isDeferred() {
		return inspect.Stay{}
	}
	return a.describeCalls(a.table.deferralDeadline)
}

// describeCalls describes the long-running calls of a, or returns the zero value. They end by limit, unless that is zero.
func (a *Activation) describeCalls(limit time.Time) inspect.Stay {
	if !a.mayDefer() || len(a.calls.running) == 0 {
		return inspect.Stay{}
	}
	if limit.IsZero() || a.life.isDeferred() && a.calls.until.Before(limit) {
		limit = a.calls.until
	}
	running := slices.Collect(maps.Keys(a.calls.running))
	oldest := slices.MinFunc(running, func(c, d *grains.LongCall) int { return c.Began.Compare(d.Began) })
	return inspect.Stay{Calls: len(running), Method: oldest.Method, ID: oldest.ID, Began: oldest.Began, Until: limit}
}
