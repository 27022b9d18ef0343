package activation

import (
	"context"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// stalledSaves is a table's record of the saves that are retried because no caller would repeat their messages. The activation of such a
// save is stalled: it is not evicted, and a move waits for it. The save gives up only when this member loses the identity.
type stalledSaves struct {
	lost atomic.Int64 // messages whose saves have given up

	// These are guarded by Table.mu.
	stalls  map[*Activation]*stall
	drained time.Time // when Drain began; zero until then
	end     time.Time // when the saves must give up; zero unless Drain has a deadline
}

// A stall is the wait of one activation for its store.
type stall struct {
	since time.Time
	cause func() error // returns the latest failure
	calls int          // the save of an overdue batch can overlap a read by the running handler
}

// RetryBudget implements grains.Activation.
func (a *Activation) RetryBudget() time.Duration {
	t := a.table
	if t.mustGiveUpSaves() {
		return 0
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if a.life.mode == stopWithoutSaving {
		return 0
	}
	return max(t.stalledSaves.timeLeft(a), 0)
}

// CancelEviction implements grains.Activation.
func (a *Activation) CancelEviction() {
	t := a.table
	if t.mustGiveUpSaves() {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	mustStop := a.life.mode == stopWithoutSaving || a.life.stopping || t.closed
	if !mustStop {
		a.life.cancelEviction()
	}
}

// mustGiveUpSaves reports whether this member has stepped aside or is shutting down, so that it can't wait for any save.
func (t *Table) mustGiveUpSaves() bool {
	steppedAside := t.Roster.Self().Status == roster.Joining
	return steppedAside || t.System.Internal(hooks.Key{}).ShuttingDown()
}

// timeLeft returns how long this member can still wait for a save of a.
func (h *stalledSaves) timeLeft(a *Activation) time.Duration {
	s := h.stalls[a]
	switch {
	case !h.end.IsZero():
		return time.Until(h.end)
	case h.drained.IsZero(), s == nil:
		return math.MaxInt64
	}
	// A leave without a deadline lasts as long as its saves make progress, so each stall has its own limit.
	return grains.LeaveTimeout - min(time.Since(h.drained), time.Since(s.since))
}

// limitStalledSaves makes the stalled saves give up in time for this member to leave by the deadline of ctx.
func (t *Table) limitStalledSaves(ctx context.Context) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stalledSaves.drained = time.Now()
	if deadline, ok := ctx.Deadline(); ok {
		t.stalledSaves.end = deadline.Add(-grains.TimeToPassOn(time.Until(deadline)))
	}
}

// Stall implements grains.Activation.
func (a *Activation) Stall(cause func() error) (end func()) {
	t := a.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stalledSaves.stalls == nil {
		t.stalledSaves.stalls = make(map[*Activation]*stall)
	}
	s := t.stalledSaves.stalls[a]
	if s == nil {
		s = &stall{since: time.Now(), cause: cause}
		t.stalledSaves.stalls[a] = s
	}
	s.calls++

	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if s.calls--; s.calls == 0 {
			delete(t.stalledSaves.stalls, a)
		}
	}
}

// NoteLoss implements grains.Activation.
func (a *Activation) NoteLoss() { a.table.stalledSaves.lost.Add(1) }

// WatchLosses returns a function that reports the messages without a caller that this member has lost since, or returns nil.
func (t *Table) WatchLosses() (report func() error) {
	total := func() int64 { return t.stalledSaves.lost.Load() + t.Buffer.dropped.Load() }
	before := total()
	return func() error {
		if lost := total() - before; lost > 0 {
			return fmt.Errorf("lost %d one-way messages, ticks or saves of OnStop; the log has the causes", lost)
		}
		return nil
	}
}
