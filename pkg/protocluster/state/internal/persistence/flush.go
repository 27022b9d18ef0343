package persistence

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
)

// This file decides when the runner commits its finished steps. To flush is to commit all the steps that wait in the batch.
//
// Usually each step is flushed as soon as it ends. With state.BatchCommits, a step waits instead, and a call of flush goes to the back of
// the mailbox. If ten requests are queued, all ten therefore run before that call, and share one transaction.

// addToBatch adds a finished step to the batch. It flushes at once, unless mayWait is set and the batch has room for more.
func (rn *runner) addToBatch(finished *finishedStep, mayWait bool) {
	waits := rn.batch.add(finished, mayWait)
	if !waits {
		rn.flush()
		return
	}

	if !rn.flushScheduled { // no call of flush is in the mailbox yet
		rn.flushScheduled = true
		rn.runAfterMailbox(func() {
			rn.flushScheduled = false
			rn.flush()
		})
	}
}

// commitNow adds a finished step to the batch, and flushes at once.
func (rn *runner) commitNow(finished *finishedStep) {
	const mayWait = false
	rn.addToBatch(finished, mayWait)
}

// mayWaitForBatch reports whether a finished step may wait for later steps to join its transaction.
func (rn *runner) mayWaitForBatch(finished *finishedStep) bool {
	if !rn.batch.enabled() {
		return false
	}
	if rn.needsReload { // the activation is to be replaced, which only flush does
		return false
	}
	if index.HasClaims(finished.indexKeys) { // a step that adds a key to a unique index is saved alone
		return false
	}

	// A journal's snapshot stays due until it is saved, so each further step would take another. That matters if the state is large.
	history := rn.workingCopy.history
	hasSnapshot := history != nil && finished.hasState
	if hasSnapshot && history.SnapshotEndsBatch() {
		return false
	}

	switch finished.ctx.Message().(type) {
	case *actor.Started, *actor.Stopping: // the start or the stop is not complete before the save
		return false
	case *grains.Tick: // a timer's tick: a flush in the mailbox keeps an idle grain active, and a fast timer would always have one there
		return false
	}

	// A step with nothing to save has a reason to wait only if earlier steps are waiting, whose changes its reply may reveal.
	return !finished.empty() || rn.flushScheduled
}

// flush commits the batch, and then does the work that follows a commit and that only the actor may do. It returns false if the activation
// can save nothing more.
func (rn *runner) flush() (canSave bool) {
	stateUnusable := rn.batch.flush()
	rn.cancelReloadIfUnsaved()

	// Collect the outcomes of the posted messages that have been committed, here or by the batch's timer.
	postedResults, fatalErr := rn.replier.takePostedResults()
	if fatalErr != nil { // the next activation handles the one-way messages whose save was skipped
		returnToMailbox(rn.actorCtx, rn.replier.takeRequeued()...)
	}

	saved := fatalErr == nil
	rn.releaseOutput(saved)

	// Discarded changes may remain in memory, so that the activation has to be replaced. If they are in the state itself, which is then
	// unusable, it stops at once. If there may only be traces elsewhere (needsReload), it stops once that interrupts no work.
	mustStop := stateUnusable || rn.mayStopToReload()
	if mustStop && fatalErr == nil {
		fatalErr = errReplaced
		rn.replier.failAndStop(fatalErr)
	}

	// The inbox acts on the outcomes, for example by postponing a posted message that has failed.
	activationEnds := fatalErr != nil
	rn.inbox.ApplyOutcomes(postedResults, activationEnds)
	return !activationEnds
}

// cancelReloadIfUnsaved clears needsReload if a Manual kind has unsaved changes. Its handlers may have made those while the reload was
// waiting for other work to end, and the reload would lose them.
func (rn *runner) cancelReloadIfUnsaved() {
	if !rn.needsReload || !rn.savesManually {
		return
	}
	if rn.betweenSteps() && rn.workingCopy.hasUnsavedChanges() {
		rn.needsReload = false
	}
}

// mayStopToReload reports whether the activation needs a reload, and the next one could take over all of its work in progress.
func (rn *runner) mayStopToReload() bool {
	idle := rn.betweenSteps() && rn.pendingContinuations == 0
	if !rn.needsReload || !idle {
		return false
	}

	// The next activation would not run a stashed message that has already stored its idempotency key or a placeholder.
	return !rn.replier.hasStashedKey() && !rn.inbox.HasStashedPlaceholder()
}

// betweenSteps reports whether no step is running. A flush can also happen during one, as when its handler calls state.Save.
func (rn *runner) betweenSteps() bool { return rn.currentStep() == nil }

// bufferOutput holds back the actor's output other than answers, such as that of its streams, until releaseOutput. Each step begins with
// it. The outputGate is nil if the actor has no such output.
func (rn *runner) bufferOutput() {
	if rn.outputGate != nil && !rn.buffering {
		rn.outputGate.BufferOutput()
	}
	rn.buffering = true
}

// releaseOutput sends the output that bufferOutput has held back, or drops it unless saved is set. It does nothing while a step is
// running, because that step's further output must wait for a later save.
func (rn *runner) releaseOutput(saved bool) {
	if !rn.buffering || !rn.betweenSteps() {
		return
	}
	if rn.outputGate != nil {
		rn.outputGate.ReleaseOutput(saved)
	}
	rn.buffering = false
}

// runAfterMailbox calls f after the messages that are in the mailbox now. It uses the continuation of a completed future, because a
// continuation is exempt from the mailbox limit and delays a graceful stop. Unlike the application's continuations, f is not a step.
func (rn *runner) runAfterMailbox(f func()) {
	done := rn.actorCtx.System().NewFuture(0)
	done.Complete(true)

	rn.registeringInternal = true // keeps wrapContinuation from turning f into a step
	rn.actorCtx.ReenterAfter(done, func(any, error) { f() })
	rn.registeringInternal = false
}
