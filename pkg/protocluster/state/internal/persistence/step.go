package persistence

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// This file begins steps, and passes them to the batch. runner.run, which has the outline of a step, is in exactlyonce.go.

// A step is a handler or continuation that is running. If it calls Save, the value is reused for the
// next step.
type step struct {
	*trackedMessage

	ctx       actor.Context
	savepoint savepoint
	undoLog   undo.Log // backs savepoint.undoLog, and is reused with the step

	scheduleReads *scheduleReads // nil until it looks up a stored schedule

	readOnlyCode *readOnlyCode // nil unless the application has declared the step read-only

	lastHandlerRun *handlerRun // nil unless incoming filters have run the handler
	inHandlerRun   bool        // lastHandlerRun has not returned
	undoFailed     bool        // a run has left changes that could not be undone

	savesOnReturn         bool  // its changes are saved when it returns
	followsUnsavedChanges bool  // it handles a posted message while a Manual kind has earlier changes that are unsaved
	readOnly              bool  // it has declared that it does not change the state
	rejectedByFilter      bool  // an incoming filter rejected the message before its handler ran
	calledAwait           bool  // it has called grain.Await, so it must change nothing: the call may run again before its continuation
	calledStash           bool  // it has stashed the message
	continuationSkipped   bool  // it is a continuation of grain.Await whose work the library has canceled
	invalidErr            error // why its changes cannot be stored

	// These are guarded by replier.mu.
	answers        []heldAnswer
	published      []grains.Publication
	publishedBytes int
	sends          *stepSends // nil until it sends a one-way message
}

var (
	errPanicked  = errors.New("the handler panicked; see the member's log")
	errDiscarded = errors.New("state: the changes were discarded instead of saved, because the handler has responded with an error")
)

// newStep returns a step of r, which run recycles.
func (k *Kind) newStep(ctx actor.Context, r *trackedMessage) *step {
	s, _ := k.stepPool.Get().(*step)
	if s == nil {
		s = new(step)
	}
	s.trackedMessage = r
	s.ctx = ctx
	return s
}

func (k *Kind) recycleStep(s *step) {
	clear(s.answers)
	s.undoLog.Reset()
	*s = step{answers: s.answers[:0], undoLog: s.undoLog}
	k.stepPool.Put(s)
}

// canUndo reports whether an error would discard the changes of s.
func (s *step) canUndo() bool { return s.savepoint.undoLog != nil && s.UndoesOnError() }

// A runner runs an activation's steps, one at a time: it sets a savepoint, calls the handler, turns the handler's
// changes into a pending commit, and passes that to the batch. Only the actor uses it.
type runner struct {
	*activationInfo

	workingCopy *workingCopy
	batch       *batch
	replier     *replier

	// These are notified of each step that ends.
	storedReplies *dedupe.Table
	inbox         *outbox.Inbox
	schedules     *schedules
	throttle      *throttle

	auditor auditor

	pendingContinuations int  // number of the application's continuations that have yet to run
	pendingAwaits        int  // number of continuations of grain.Await that are pending or running
	changedOutsideStep   bool // the state has a change that was made outside a step; see checkChangeOutsideStep
	registeringInternal  bool // the continuation being registered is not the application's
	// flushScheduled is set while a call of flush is in the mailbox. Invariant: it is set whenever steps are
	// waiting between two messages.
	flushScheduled bool
	// buffering is set while the gate buffers the actor's output: from the beginning of a step until a flush between steps.
	buffering bool
	// needsReload is set once discarded changes may have left the actor's own fields out of step with the state. Steps are
	// then no longer batched, and flush stops the activation as soon as that interrupts no work; see mayStopToReload.
	needsReload bool
}

// currentStep returns the running step, or nil.
func (rn *runner) currentStep() *step { return rn.replier.currentStep }

// handle runs next as a step of r, which has arrived or has returned to the handler.
func (rn *runner) handle(ctx actor.Context, r *trackedMessage, next actor.ReceiveFunc) {
	s := rn.newStep(ctx, r)
	rn.replier.beginHandler(s)
	rn.run(s, next)
}

// wrapContinuation returns a function that runs then as a step of the current message.
func (rn *runner) wrapContinuation(ctx actor.Context, then grains.Continuation) grains.Continuation {
	parent := rn.currentStep()
	if rn.registeringInternal || parent == nil {
		return then
	}

	var awaitingRun *handlerRun // the run that called grain.Await; if it is undone, the continuation is skipped
	switch {
	case parent.inHandlerRun && parent.calledAwait:
		awaitingRun = parent.lastHandlerRun
		awaitingRun.awaitCalls++
	case parent.inHandlerRun:
		then = rn.discardIfRunUndone(parent.lastHandlerRun, then)
	}

	r := parent.trackedMessage
	isAwait := parent.calledAwait
	if isAwait {
		rn.pendingAwaits++
		r.hasAwaited = true
		then = rn.skipIfInterrupted(then)
	}

	rn.pendingContinuations++
	rn.replier.expectContinuation(r)
	return func(value any, err error) {
		rn.batch.startOverdueTimer()
		rn.pendingContinuations--
		if isAwait {
			defer func() { rn.pendingAwaits-- }()
		}
		if awaitingRun != nil && awaitingRun.undone {
			rn.flush() // an activation that needs a reload may have been waiting for it
			return
		}
		s := rn.newStep(ctx, r)
		failure := rn.replier.beginContinuation(s)
		rn.run(s, func(actor.Context) {
			if failure == nil {
				then(value, err)
			} else { // the step ends like one whose save fails
				rn.replier.failAndStop(failure)
			}
		})
	}
}

// bufferOutput makes the actor's other output, such as that of its streams, wait for the next flush.
func (rn *runner) bufferOutput() {
	if rn.outputGate != nil && !rn.buffering {
		rn.outputGate.BufferOutput()
	}
	rn.buffering = true
}

// endOnReturn returns how s has ended, once its handler has returned.
func (s *step) endOnReturn() commit.End {
	if s.calledStash {
		return commit.Stashed
	}
	return commit.Returned
}

// finishAfterPanic ends s without its changes. Package actor then reports the panic to the caller, and restarts the actor.
func (rn *runner) finishAfterPanic(s *step) {
	rn.needsReload = false // the restart replaces the activation anyway
	rn.commitNow(rn.finishStep(s, commit.Panicked))
	rn.replier.setFatalError(errPanicked)
}

// release forgets the savepoints of s, which has finished, and recycles it.
func (rn *runner) release(s *step) {
	rn.workingCopy.stepStart = nil
	rn.workingCopy.runStart = nil
	rn.recycleStep(s)
}

// callHandler calls next. It recovers from the panic with which a state.Map reports an unreadable entry, because a restart would also
// fail the other calls in progress. The step then fails in auditMaps. As after a handler's error, the actor's own fields are not restored.
func (rn *runner) callHandler(s *step, next actor.ReceiveFunc) {
	defer func() {
		if rn.workingCopy.unreadableEntry.Load() == nil {
			return
		}
		if v := recover(); v != nil {
			logs.Panic(s.ctx.System().Logger(), "state: a handler used an entry of a state.Map that can't be decoded", v,
				"identity", rn.client.ID().String())
		}
	}()
	next(s.ctx)
}

// normalizeAfter separates the state's references to the same memory once the message that has made them ends.
func (rn *runner) normalizeAfter(s *step) {
	w := rn.workingCopy
	if w.maps.HasOpenEntries() { // even after a read, or a step of a Manual kind, which may not have compared the state
		w.needsNormalizing = true
	}

	switch {
	case rn.pendingContinuations == 0:
		w.normalize()
	case w.history != nil: // only events share its references, and no message owns those
	case s.pendingContinuations > 0:
		used, others := w.maps.ValuesByUse()
		w.borrowed.Add(s.trackedMessage, w.value, used, others)
		w.borrowed.FindOwners(w.value, w.maps.OpenValues())
		w.maps.Close(func(any) bool { return true }) // only forgets the deleted entries, and which ones s has used
	default:
		w.borrowed.Release(s.trackedMessage)
		if w.needsNormalizing {
			w.borrowed.FindOwners(w.value, w.maps.OpenValues())
			w.separateReferences()
		}
	}
}

// begin sets the savepoint at the beginning of s, and decides whether s is saved when it returns.
func (rn *runner) begin(s *step) {
	var log *undo.Log
	mayBeUndone := s.UndoesOnError() || s.posted != nil || rn.indexes.HasUnique()
	mayChange := !s.readOnly || s.alwaysAudited() || s.posted != nil
	if mayChange || s.hasAwaited {
		rn.checkChangeOutsideStep(s)
	}
	if mayBeUndone && mayChange {
		log = &s.undoLog
	}

	encodes := rn.savesManually && s.posted != nil // see the last case below
	if encodes || log != nil {
		defer rn.timing.addEncoding(rn.timing.timeOutsideStore())
	}

	rn.workingCopy.stepStart = &s.savepoint
	rn.workingCopy.pointersBorrowed = rn.pendingContinuations > 0
	s.savesOnReturn = !rn.savesManually
	switch {
	case !rn.savesManually:
		rn.workingCopy.setSavepoint(&s.savepoint, log)
	case s.posted == nil:
		rn.workingCopy.setSavepointAfterChanges(&s.savepoint, log)
	default:
		// A Manual kind saves after a posted message, because deleting its row and saving its changes must be one
		// transaction. But if the state has earlier changes, which only Save may store, the message has to wait for Save too.
		rn.workingCopy.setSavepoint(&s.savepoint, log)
		e, err := rn.workingCopy.encode()
		s.savesOnReturn = err == nil && e.hash == s.savepoint.hash && rn.workingCopy.pending.empty()
		s.followsUnsavedChanges = !s.savesOnReturn
		s.savepoint.hash = e.hash
		s.savepoint.restoredHash = e.hash
	}
}

// discard undoes the changes that s has made since p, and reports whether it could.
func (rn *runner) discard(s *step, p *savepoint) bool {
	restored, fullyRestored := rn.workingCopy.rollBack(p)
	mayDifferFromStore := !fullyRestored || rn.savesManually
	if mayDifferFromStore && !s.followsUnsavedChanges { // replacing a Manual kind's activation would lose its unsaved changes
		rn.needsReload = true
	}
	return restored
}

// saveNow implements Save.
func (rn *runner) saveNow(ctx context.Context) (err error) {
	s := rn.currentStep()
	if s == nil { // the handler of *actor.Restarting or *actor.Stopped is running
		rn.handle(rn.actorCtx, rn.newTrackedMessage(rn.actorCtx, commit.OneWay), func(actor.Context) { err = rn.saveNow(ctx) })
		return err
	}
	if s.invalidErr != nil {
		return s.invalidErr
	}

	e := rn.finishStep(s, commit.CalledSave)
	if e == nil {
		return s.invalidErr
	}

	discarded := e.discarded
	rn.commitNow(e)
	rn.begin(s)
	if s.lastHandlerRun != nil {
		rn.beginRun(s) // move the run's savepoint, because what has been saved cannot be undone
	}
	if err := rn.replier.fatalError(); err != nil || !discarded {
		return err
	}
	return errDiscarded
}

// invalidateStep makes the current step fail because the handler asked for something impossible.
func (rn *runner) invalidateStep(err error) {
	if s := rn.currentStep(); s != nil && s.invalidErr == nil {
		s.invalidErr = rn.refusedError(err)
	}
}

func (rn *runner) refusedError(why error) error {
	return fmt.Errorf("state: %s: %w: %w", rn.client.ID(), driver.ErrRefused, why)
}

// mayWaitForBatch reports whether e may wait for later steps to join its batch.
func (rn *runner) mayWaitForBatch(e *finishedStep) bool {
	if !rn.batch.enabled() || rn.needsReload || index.HasClaims(e.indexKeys) {
		return false
	}
	if h := rn.workingCopy.history; h != nil && e.hasState && h.SnapshotEndsBatch() {
		return false
	}
	switch e.ctx.Message().(type) {
	case *actor.Started, *actor.Stopping:
		return false
	case *grains.Tick: // a scheduled flush prevents eviction, and a fast timer would always have one
		return false
	}
	return !e.empty() || rn.flushScheduled // otherwise there is nothing to wait for
}

// commitNow adds e to the batch, and commits the batch at once.
func (rn *runner) commitNow(e *finishedStep) {
	const mayWait = false
	rn.addToBatch(e, mayWait)
}

// addToBatch adds e to the batch, and commits the batch, either now or after the messages that are in the mailbox.
func (rn *runner) addToBatch(e *finishedStep, mayWait bool) {
	if waits := rn.batch.add(e, mayWait); !waits {
		rn.flush()
		return
	}
	if !rn.flushScheduled {
		rn.flushScheduled = true
		rn.runAfterMailbox(func() {
			rn.flushScheduled = false
			rn.flush()
		})
	}
}

// flush commits the batch and acts on its outcomes. It returns false if the activation can save
// nothing more.
func (rn *runner) flush() bool {
	unusable := rn.batch.flush()
	betweenSteps := rn.currentStep() == nil
	if rn.needsReload && rn.savesManually && betweenSteps && rn.workingCopy.hasUnsavedChanges() {
		rn.needsReload = false // a new activation would lose the unsaved changes that have been made since
	}

	handled, failure := rn.replier.takePostedResults()
	if failure != nil {
		actor.Internal(hooks.Key{}).HandleNext(rn.actorCtx, rn.replier.takeRequeued()) // for the next activation
	}

	if rn.buffering && betweenSteps {
		if rn.outputGate != nil {
			rn.outputGate.ReleaseOutput(failure == nil)
		}
		rn.buffering = false
	}

	replace := unusable || rn.mayStopToReload()
	if replace && failure == nil {
		failure = errReplaced
		rn.replier.failAndStop(failure)
	}
	rn.inbox.ApplyOutcomes(handled, failure != nil)
	return failure == nil
}

// mayStopToReload reports whether the activation needs a reload, and the next one could take over all of its work in progress.
func (rn *runner) mayStopToReload() bool {
	idle := rn.currentStep() == nil && rn.pendingContinuations == 0
	return rn.needsReload && idle && !rn.replier.hasStashedKey() && !rn.inbox.HasStashedPlaceholder()
}

// runAfterMailbox calls f after the messages that are in the mailbox now. It uses a continuation, which
// is exempt from the mailbox limit and delays a graceful stop. f is not a step.
func (rn *runner) runAfterMailbox(f func()) {
	done := rn.actorCtx.System().NewFuture(0)
	done.Complete(true)
	rn.registeringInternal = true
	rn.actorCtx.ReenterAfter(done, func(any, error) { f() })
	rn.registeringInternal = false
}
