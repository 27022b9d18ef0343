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
)

// A batch holds the finished steps that wait for the next commit, and commits them in one transaction. Without state.BatchCommits, it has
// at most one step. [batch.commit], which has the outline of a commit, is in exactlyonce.go.
//
// Usually the actor commits the batch, by calling flush. If the actor is still busy with another message when the batch is overdue, a timer
// commits it instead, because the running handler may be waiting for a caller whose reply is in the batch.
type batch struct {
	*activationInfo

	saver   *saver
	replier *replier

	// The actor and the timer take turns. The actor reserves the batch before it finishes a step or commits, and the timer leaves a
	// reserved batch alone. Invariant: at most one of reserved and timerCommit is set, so a save never overlaps another save or the
	// finishing of a step.
	mu          sync.Mutex
	steps       []*finishedStep // in the order in which they ended
	reserved    bool            // set by reserve, and cleared when add lets a step wait, or by flush
	timerCommit *actor.Future   // not nil while the timer commits, and completes afterward

	// Only the actor uses these.
	began          time.Time   // when the first step began to wait; zero after a flush
	timer          *time.Timer // calls commitOverdue; nil unless the actor has begun other work while steps wait
	suspendedUntil time.Time   // no step waits before this time; see stopBatching
}

// The actor commits a batch once it has maxBatch steps, or its first step has waited for maxBatchAge. If the actor is too busy to notice,
// the timer commits the batch after overdueAfter.
const (
	maxBatch     = 256
	maxBatchAge  = 50 * time.Millisecond
	overdueAfter = 2 * maxBatchAge
)

var errEarlierSave = fmt.Errorf("%w: an earlier save failed, or the actor stopped", actor.ErrNotDelivered)

// enabled reports whether steps may share a commit now.
func (b *batch) enabled() bool {
	suspended := !b.suspendedUntil.IsZero() && time.Now().Before(b.suspendedUntil)
	return b.batchesCommits && !suspended
}

// add appends a finished step to the batch, which must be reserved. It reports whether the step waits for later ones, which it can do only
// if mayWait is set. If so, add ends the reservation. Otherwise the caller must flush.
func (b *batch) add(finished *finishedStep, mayWait bool) (waits bool) {
	if finished.erase { // an erasure must delete the earlier steps' replies and events, so save those first
		b.commitWaiting()
	}
	fatalErr := b.replier.markAwaitingSave(finished) // answers from other goroutines must now wait for this save too

	b.mu.Lock()
	defer b.mu.Unlock()
	b.steps = append(b.steps, finished)

	switch {
	case !mayWait, fatalErr != nil:
		return false
	case finished.erase, finished.leavesStateUnusable: // no later step may share its transaction
		return false
	case b.steps[0].empty(): // there is nothing to save: a first step without changes never waits, so it is also the only one
		return false
	case len(b.steps) == 1: // the step begins a new batch
		b.began = time.Now()
		b.timer = nil // any earlier timer has fired
	case len(b.steps) >= maxBatch, time.Since(b.began) >= maxBatchAge: // the batch is full or old
		return false
	}

	b.reserved = false
	return true
}

// flush commits the batch and ends the reservation. It reports whether the last step has left the state in memory unusable, because its
// changes could not be undone.
func (b *batch) flush() (stateUnusable bool) {
	if b.timer != nil {
		b.timer.Stop()
	}
	b.began = time.Time{}
	b.timer = nil

	stateUnusable = b.commitWaiting()

	b.mu.Lock()
	defer b.mu.Unlock()
	b.reserved = false
	return stateUnusable
}

// commitWaiting is like flush, but leaves the batch reserved.
func (b *batch) commitWaiting() (stateUnusable bool) {
	b.reserve()
	steps := b.steps // this needs no lock, because the timer leaves a reserved batch alone
	b.steps = nil

	stateUnusable = len(steps) > 0 && steps[len(steps)-1].leavesStateUnusable
	b.commit(steps)
	return stateUnusable
}

// followsFailure reports whether steps must not be saved, because the activation has already failed. A step that was saved early, to add a
// key to a unique index, is an exception: its save has happened, and the result must be reported.
func (b *batch) followsFailure(steps []*finishedStep) bool {
	return b.replier.fatalError() != nil && !steps[len(steps)-1].savedEarly
}

// save writes the changes of steps, if there are any, in one transaction.
func (b *batch) save(steps []*finishedStep) error {
	last := steps[len(steps)-1]
	merged := &last.changes
	if len(steps) > 1 {
		merged = new(changes)
		for _, finished := range steps {
			merged.merge(&finished.changes)
		}
	}

	// A step that was saved early is the only one in its batch, and has its result in saveErr. For any other step, saveErr is nil.
	err := last.saveErr
	if merged.empty() {
		return err
	}
	if !last.savedEarly {
		err = b.saveAndTime(last.ctx, merged, pacingOf(steps)) // the pacing says how to wait for an overloaded store
	}

	// Requests that have missed their deadlines suggest that the store is overloaded, unless they have only waited for a locked row.
	if !errors.Is(err, wire.ErrRowLocked) {
		b.reportMissedDeadlines(steps)
	}
	b.reportSaveTime(steps, merged, err) // for the dashboard
	return err
}

// handleFailedSave stops the activation, and reports that the save of steps has failed with err. A refusal means that the store has
// written nothing, and would refuse the same changes again. After the refusal of several steps, handleFailedSave commits each separately
// instead, to find the one that is at fault.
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
		b.keepInDoubt(steps, err) // their one-way messages and publications wait until the outcome is known
	}

	b.replier.failAndStop(err)
	b.replier.reportNotSaved(steps, err)
}

// stopBatching makes the identity's next activations save each step separately for a while. It is called when the store has
// refused a step. The step may be retried and refused again, and each refusal in a batch also wastes the steps that follow it.
func (b *batch) stopBatching() {
	const duration = 2 * time.Minute // outlasts the first retries of a posted message
	until := time.Now().Add(duration)
	id := b.nodeIdentity()
	b.unbatchedUntil.Store(id, until) // the next activation copies it to suspendedUntil
	time.AfterFunc(duration, func() { b.unbatchedUntil.CompareAndDelete(id, until) })
}

// startOverdueTimer starts the timer if steps are waiting. The actor calls it before it begins other work, which may take any time.
func (b *batch) startOverdueTimer() {
	stepsWait := !b.began.IsZero()
	if stepsWait && b.timer == nil {
		b.timer = time.AfterFunc(overdueAfter-time.Since(b.began), b.commitOverdue)
	}
}

// commitOverdue commits the batch from the timer's goroutine, unless the actor is about to.
func (b *batch) commitOverdue() {
	b.mu.Lock()
	isBusy := b.reserved || b.timerCommit != nil // the actor has the batch, or an earlier timer is still committing
	if isBusy || len(b.steps) == 0 {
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
		b.outputGate.ReleaseKept() // what those steps have sent to streams may leave now too
	}

	b.mu.Lock()
	b.timerCommit = nil
	b.mu.Unlock()
	timerCommit.Complete(true) // wakes the actor if it is in awaitTimer
}

// reserve keeps the timer from committing, after waiting for any commit in progress.
func (b *batch) reserve() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaitTimer()
	b.reserved = true
}

// awaitTimer waits until the timer is not committing. The caller must hold b.mu, which is released during the wait.
func (b *batch) awaitTimer() {
	for b.timerCommit != nil {
		timerCommit := b.timerCommit
		b.mu.Unlock()
		_, _ = timerCommit.Wait(context.WithoutCancel(b.actorCtx)) // even an actor that is stopping must wait
		b.mu.Lock()
	}
}

// hasPending reports whether any steps are waiting for a commit.
func (b *batch) hasPending() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.steps) > 0
}

// savedVersion returns the version of the stored record, which the timer may advance while a handler runs.
func (b *batch) savedVersion() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaitTimer()
	return b.saver.version
}

// lastReminderChange returns the last change that the waiting steps make to the reminder with the given name, if there is one.
func (b *batch) lastReminderChange(name string) (rows reminder.Rows, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaitTimer() // the steps that the timer is committing are neither in b.steps nor in the store

	for _, finished := range slices.Backward(b.steps) {
		if rows, ok := finished.reminders.Last(name); ok {
			return rows, true
		}
	}
	return reminder.Rows{}, false
}
