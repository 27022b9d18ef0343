package persistence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file groups finished steps into transactions. batch.commit, which saves them, is in exactlyonce.go.

// A batch is committed once it has maxBatch steps, or its first step ended maxBatchAge ago. If the
// actor is too busy to notice, a timer commits the batch after overdueAfter.
const (
	maxBatch     = 256
	maxBatchAge  = 50 * time.Millisecond
	overdueAfter = 2 * maxBatchAge
)

// A batch holds the steps that wait for the next commit, and commits them. Without BatchCommits, it has at most one.
//
// The actor commits it. If the actor is still busy when the batch is overdue, a timer does, because the
// running handler may be waiting for one of the batch's callers.
type batch struct {
	*activationInfo

	saver   *saver
	replier *replier

	mu    sync.Mutex
	steps []*finishedStep // in the order in which their steps ended
	// The actor reserves the batch from when it begins to finish a step or to commit, until it has added the step or flushed.
	// Invariant: at most one of these two fields is set, so a save never overlaps another save or the finishing of a step.
	reserved    bool
	timerCommit *actor.Future // not nil while the timer commits, and completes afterward

	// Only the actor uses these.
	began          time.Time   // when the first step began to wait; zero after a flush
	timer          *time.Timer // calls commitOverdue; nil unless the actor has begun other work while steps wait
	suspendedUntil time.Time   // no step waits before this time; see stopBatching
}

var errEarlierSave = fmt.Errorf("%w: an earlier save failed, or the actor stopped", actor.ErrNotDelivered)

// reserve keeps the timer from committing, after waiting for any commit in progress.
func (b *batch) reserve() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaitTimer()
	b.reserved = true
}

// awaitTimer waits until the timer is not committing. The caller holds b.mu, which is released during the wait.
func (b *batch) awaitTimer() {
	for b.timerCommit != nil {
		timerCommit := b.timerCommit
		b.mu.Unlock()
		_, _ = timerCommit.Wait(context.WithoutCancel(b.actorCtx))
		b.mu.Lock()
	}
}

// add appends e to the batch, which must be reserved. If e may wait, and the batch has something to save and room
// for more, add ends the reservation and returns true. Otherwise the caller must flush.
func (b *batch) add(e *finishedStep, mayWait bool) (waits bool) {
	if e.erase { // an erasure must delete the earlier steps' replies and events, so save those first
		b.commitWaiting()
	}

	failure := b.replier.markAwaitingSave(e)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.steps = append(b.steps, e)
	mustBeLast := e.erase || e.leavesStateUnusable
	nothingToSave := b.steps[0].empty()
	switch {
	case !mayWait, failure != nil, mustBeLast, nothingToSave:
		return false
	case len(b.steps) == 1:
		b.began = time.Now()
		b.timer = nil // any earlier timer has fired
	case len(b.steps) >= maxBatch, time.Since(b.began) >= maxBatchAge:
		return false
	}
	b.reserved = false
	return true
}

// flush commits the batch and ends the reservation. It reports whether its last step has left the state unusable.
func (b *batch) flush() (unusable bool) {
	if b.timer != nil {
		b.timer.Stop()
	}
	b.began = time.Time{}
	b.timer = nil
	unusable = b.commitWaiting()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reserved = false
	return unusable
}

// commitWaiting is like flush, but leaves the batch reserved.
func (b *batch) commitWaiting() (unusable bool) {
	b.reserve()
	steps := b.steps // the timer leaves them alone while the batch is reserved
	b.steps = nil
	unusable = len(steps) > 0 && steps[len(steps)-1].leavesStateUnusable
	b.commit(steps)
	return unusable
}

// followsFailure reports whether steps must not be saved, because the activation has already failed.
func (b *batch) followsFailure(steps []*finishedStep) bool {
	return b.replier.fatalError() != nil && !steps[len(steps)-1].savedEarly
}

// save writes the changes of steps, if there are any, in one transaction.
func (b *batch) save(steps []*finishedStep) error {
	last := steps[len(steps)-1]
	merged := &last.changes
	if len(steps) > 1 {
		merged = new(changes)
		for _, e := range steps {
			merged.merge(&e.changes)
		}
	}

	err := last.saveErr
	if merged.empty() {
		return err
	}
	if !last.savedEarly {
		err = b.saveAndTime(last.ctx, merged, pacingOf(steps))
	}

	if !errors.Is(err, wire.ErrRowLocked) { // a lock makes its own requests late, however short the store's queue is
		b.reportMissedDeadlines(steps)
	}
	b.reportSaveTime(steps, merged, err)
	return err
}

// handleFailedSave stops the activation, and reports that the save of steps has failed with err. If the store has refused several
// steps, it commits each separately instead, to find the one that is at fault.
func (b *batch) handleFailedSave(steps []*finishedStep, err error) {
	failure := failureOf(err)
	switch {
	case failure == commit.Refused && len(steps) > 1:
		for i := range steps {
			b.commit(steps[i : i+1])
		}
		return
	case failure == commit.Refused:
		b.stopBatching()
	case failure == commit.MaybeWritten:
		b.keepInDoubt(steps, err)
	}
	b.replier.failAndStop(err)
	b.replier.reportNotSaved(steps, err)
}

// hasPending reports whether any steps are waiting for a commit.
func (b *batch) hasPending() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.steps) > 0
}

// lastReminderChange returns the last change that the waiting steps make to the reminder with the given name, if there is one.
func (b *batch) lastReminderChange(name string) (r reminder.Rows, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaitTimer() // the steps that the timer is committing are neither in b.steps nor in the store
	for _, e := range slices.Backward(b.steps) {
		if r, ok := e.reminders.Last(name); ok {
			return r, true
		}
	}
	return reminder.Rows{}, false
}

// enabled reports whether steps may share a commit now.
func (b *batch) enabled() bool {
	suspended := !b.suspendedUntil.IsZero() && time.Now().Before(b.suspendedUntil)
	return b.batchesCommits && !suspended
}

// stopBatching makes the identity's next activations save each step separately for a while. It is called when the store has
// refused a step. The step may be retried and refused again, and each refusal in a batch also wastes the steps that follow it.
func (b *batch) stopBatching() {
	const duration = 2 * time.Minute // outlasts the first retries of a posted message
	until := time.Now().Add(duration)
	at := b.nodeIdentity()
	b.unbatchedUntil.Store(at, until)
	time.AfterFunc(duration, func() { b.unbatchedUntil.CompareAndDelete(at, until) })
}

// startOverdueTimer starts the timer for the waiting steps, because the actor is about to do other work, which may take any time.
func (b *batch) startOverdueTimer() {
	if !b.began.IsZero() && b.timer == nil {
		b.timer = time.AfterFunc(overdueAfter-time.Since(b.began), b.commitOverdue)
	}
}

// commitOverdue commits the batch from the timer's goroutine, unless the actor is about to.
func (b *batch) commitOverdue() {
	b.mu.Lock()
	if b.reserved || b.timerCommit != nil || len(b.steps) == 0 {
		b.mu.Unlock()
		return
	}

	steps := b.steps
	timerCommit := b.actorCtx.System().NewFuture(0)
	b.steps = nil
	b.timerCommit = timerCommit
	b.mu.Unlock()
	b.commit(steps)
	if b.outputGate != nil && b.replier.fatalError() == nil {
		b.outputGate.ReleaseKept()
	}

	b.mu.Lock()
	b.timerCommit = nil
	b.mu.Unlock()
	timerCommit.Complete(true)
}

// pacingOf says how the save of steps waits for an overloaded store. If a step has no caller that could retry it, a failure
// would lose that step, so the whole save queues for its permit and is retried.
func pacingOf(steps []*finishedStep) (p storeclient.Pacing) {
	callerWaits := false
	for _, e := range steps {
		own := e.results[0].trackedMessage // any further results are answers for other callers

		if p.Ticket == nil { // only the first step can have waited for its permit
			p = own.pacing()
		}
		callerWaits = callerWaits || !own.noCallerWaits || len(e.results) > 1
	}
	p.CallerWaits = callerWaits && p.Ticket != nil
	return p
}
