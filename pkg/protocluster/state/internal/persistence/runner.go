package persistence

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// A runner runs an activation's steps, one at a time. The activation calls [runner.handle] for each message that it has admitted, and
// [runner.run] in exactlyonce.go then takes these actions:
//
//  1. begin sets a savepoint.
//  2. callHandler runs the application's code.
//  3. finishStep (finish.go) keeps or undoes the changes, and returns a finishedStep.
//  4. addToBatch (flush.go) commits the finishedStep, now or together with later ones.
//
// Only the actor uses a runner.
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

	auditor auditor // decides which reads are checked for changes

	pendingContinuations int  // the number of the application's continuations that have yet to run, for all messages together
	pendingAwaits        int  // the number of continuations of grain.Await that have yet to run, or are running
	changedOutsideStep   bool // another goroutine has changed the state between two steps; see checkChangeOutsideStep
	registeringInternal  bool // the continuation that is being registered is the runner's own; see runAfterMailbox

	// flushScheduled is set while a call of flush, which commits the batch, is in the mailbox. Invariant: it is set whenever steps are
	// waiting in the batch between two messages.
	flushScheduled bool
	// buffering is set while the actor has to hold back the messages of its streams: from the beginning of a step until a flush between
	// steps.
	buffering bool
	// needsReload is set once discarded changes may have left traces that no savepoint covers, such as in the actor's own fields. Steps are
	// then no longer batched, and flush stops the activation as soon as that interrupts no work. The next activation loads a clean state.
	needsReload bool
}

var (
	errPanicked  = errors.New("the handler panicked; see the member's log")
	errDiscarded = errors.New("state: the changes were discarded instead of saved, because the handler has responded with an error")
)

// handle runs handler as a step of msg, which has just arrived, or has come back after it was stashed or forwarded.
func (rn *runner) handle(ctx actor.Context, msg *trackedMessage, handler actor.ReceiveFunc) {
	step := rn.newStep(ctx, msg)
	rn.replier.beginHandler(step)
	rn.run(step, handler)
}

// currentStep returns the running step, or nil.
func (rn *runner) currentStep() *step { return rn.replier.currentStep }

// begin sets the savepoint at the beginning of step, and decides whether step is saved when it returns.
func (rn *runner) begin(step *step) {
	// A read is trusted not to change the state, unless an audit has found otherwise, or its message is a posted one.
	mayChange := !step.readOnly || step.isDistrustedRead() || step.posted != nil

	// The work of a grain.Await may have changed the state from another goroutine. Find out before the step can build on that change.
	if mayChange || step.hasAwaited {
		rn.checkChangeOutsideStep(step)
	}

	// Filling an undo log takes a copy of the state, so a step gets one only if it may be undone. An error undoes any step, except in a
	// Manual kind. Even that kind may have to undo a posted message, or a step whose key in a unique index is taken.
	var undoLog *undo.Log
	mayBeUndone := step.UndoesOnError() || step.posted != nil || rn.indexes.HasUnique()
	if mayBeUndone && mayChange {
		undoLog = &step.undoLog
	}

	// If the state is about to be encoded or copied, time the rest of this function for the dashboard.
	isPostedToManualKind := rn.savesManually && step.posted != nil
	if isPostedToManualKind || undoLog != nil {
		defer rn.timing.addEncoding(rn.timing.timeOutsideStore())
	}

	// A journal copies its state only before the step's first event, and needs these two fields then; see copyBeforeEvent.
	working := rn.workingCopy
	working.stepStart = &step.savepoint
	working.pointersBorrowed = rn.pendingContinuations > 0

	step.savesOnReturn = !rn.savesManually
	switch {
	case isPostedToManualKind:
		rn.beginPostedToManualKind(step, undoLog)
	case rn.savesManually: // earlier steps may have left unsaved changes
		working.setSavepointAfterChanges(&step.savepoint, undoLog)
	default:
		working.setSavepoint(&step.savepoint, undoLog)
	}
}

// beginPostedToManualKind completes begin for a posted message in a Manual kind.
//
// Even a Manual kind saves after a posted message, because deleting the message's row and saving its changes must be one transaction. But
// if there are earlier changes, which only state.Save may store, the message has to wait for that call too.
func (rn *runner) beginPostedToManualKind(step *step, undoLog *undo.Log) {
	working := rn.workingCopy
	working.setSavepoint(&step.savepoint, undoLog) // the last lines adjust it for any earlier changes

	current, err := working.encode()
	stateIsUnchanged := err == nil && !working.differsFromBaseline(current)
	step.savesOnReturn = stateIsUnchanged && working.pending.empty()
	step.followsUnsavedChanges = !step.savesOnReturn

	// Compare the step with the present state, so that the earlier changes don't count as its own.
	step.savepoint.hash = current.hash
	step.savepoint.restoredHash = current.hash
}

// callHandler calls handler. A state.Map panics if the handler uses an entry that can't be decoded, and callHandler recovers from that
// panic, because a restart would also fail the other calls in progress. The step then fails in auditMaps. As after a handler's error, the
// actor's own fields are not restored.
func (rn *runner) callHandler(step *step, handler actor.ReceiveFunc) {
	defer func() {
		if rn.workingCopy.unreadableEntry.Load() == nil {
			return // any other panic continues
		}
		if v := recover(); v != nil {
			logs.Panic(step.ctx.System().Logger(), "state: a handler used an entry of a state.Map that can't be decoded", v,
				"identity", rn.client.ID().String())
		}
	}()
	handler(step.ctx)
}

// finishAfterPanic ends step without its changes. Package actor then reports the panic to the caller, and restarts the actor.
func (rn *runner) finishAfterPanic(step *step) {
	rn.needsReload = false // the restart replaces the activation anyway
	rn.commitNow(rn.finishStep(step, commit.Panicked))
	rn.replier.setFatalError(errPanicked)
}

// saveNow implements state.Save. It finishes and commits the running step, and begins another for the rest of the handler.
func (rn *runner) saveNow(ctx context.Context) (err error) {
	step := rn.currentStep()
	if step == nil { // the handlers of *actor.Restarting and *actor.Stopped don't run as steps, so the save needs one of its own
		rn.handle(rn.actorCtx, rn.newTrackedMessage(rn.actorCtx, commit.OneWay), func(actor.Context) { err = rn.saveNow(ctx) })
		return err
	}
	if step.invalidErr != nil {
		return step.invalidErr
	}

	finished := rn.finishStep(step, commit.CalledSave)
	if finished == nil { // the step has been interrupted, or its changes cannot be stored
		return step.invalidErr
	}
	discarded := finished.discarded // read it now, because the commit recycles finished
	rn.commitNow(finished)

	// What has been saved cannot be undone, so the savepoints move to the present.
	rn.begin(step)
	if step.lastHandlerRun != nil { // an incoming filter is running the handler, and that run has a savepoint of its own
		rn.beginRun(step)
	}

	if err := rn.replier.fatalError(); err != nil { // the save has failed
		return err
	}
	if discarded {
		return errDiscarded
	}
	return nil
}

// discard undoes the changes that step has made since the savepoint, and reports whether it could restore all of the stored fields.
func (rn *runner) discard(step *step, since *savepoint) bool {
	storedFieldsRestored, fullyRestored := rn.workingCopy.rollBack(since)

	// A reload removes whatever the rollback has missed, and a Manual kind asks for one after any rollback. But no reload is requested if
	// the step has followed unsaved changes, which the reload would lose.
	mayDifferFromStore := !fullyRestored || rn.savesManually
	if mayDifferFromStore && !step.followsUnsavedChanges {
		rn.needsReload = true
	}
	return storedFieldsRestored
}

// invalidateStep makes the running step fail, because its handler has asked for something impossible, such as an invalid reminder.
func (rn *runner) invalidateStep(why error) {
	if step := rn.currentStep(); step != nil {
		step.invalidate(rn.refusedError(why))
	}
}

// refusedError returns the error for changes that cannot be stored. It matches driver.ErrRefused, which says that a retry would fail too.
func (rn *runner) refusedError(why error) error {
	return fmt.Errorf("state: %s: %w: %w", rn.client.ID(), driver.ErrRefused, why)
}
