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

	if !rn.flushScheduled {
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
	if !rn.batch.enabled() || rn.needsReload {
		return false
	}
	if index.HasClaims(finished.indexKeys) { // a step that adds a key to a unique index is saved alone
		return false
	}
	history := rn.workingCopy.history
	if history != nil && finished.hasState && history.SnapshotEndsBatch() { // each further step would take another snapshot
		return false
	}

	switch finished.ctx.Message().(type) {
	case *actor.Started, *actor.Stopping:
		return false
	case *grains.Tick: // a scheduled flush prevents eviction, and a fast timer would always have one
		return false
	}

	// A step with nothing to save has a reason to wait only if earlier steps are waiting, whose changes its reply may reveal.
	return !finished.empty() || rn.flushScheduled
}

// flush commits the batch, and then acts on those outcomes that only the actor may act on. It returns false if the activation can save
// nothing more.
func (rn *runner) flush() (canSave bool) {
	stateUnusable := rn.batch.flush()
	betweenSteps := rn.currentStep() == nil
	if rn.needsReload && rn.savesManually && betweenSteps && rn.workingCopy.hasUnsavedChanges() {
		rn.needsReload = false // a reload would lose the changes that the Manual kind has made since it was requested
	}

	postedResults, fatalErr := rn.replier.takePostedResults()
	if fatalErr != nil { // the next activation handles the one-way messages whose save was skipped
		returnToMailbox(rn.actorCtx, rn.replier.takeRequeued()...)
	}

	if rn.buffering && betweenSteps {
		if rn.outputGate != nil {
			rn.outputGate.ReleaseOutput(fatalErr == nil)
		}
		rn.buffering = false
	}

	mustReload := stateUnusable || rn.mayStopToReload()
	if mustReload && fatalErr == nil {
		fatalErr = errReplaced
		rn.replier.failAndStop(fatalErr)
	}

	rn.inbox.ApplyOutcomes(postedResults, fatalErr != nil)
	return fatalErr == nil
}

// mayStopToReload reports whether the activation needs a reload, and the next one could take over all of its work in progress. That rules
// out a continuation, and a stashed message that has already stored its idempotency key or a placeholder.
func (rn *runner) mayStopToReload() bool {
	idle := rn.currentStep() == nil && rn.pendingContinuations == 0
	return rn.needsReload && idle && !rn.replier.hasStashedKey() && !rn.inbox.HasStashedPlaceholder()
}

// bufferOutput makes the actor's other output, such as that of its streams, wait for the next flush. Each step begins with it.
func (rn *runner) bufferOutput() {
	if rn.outputGate != nil && !rn.buffering {
		rn.outputGate.BufferOutput()
	}
	rn.buffering = true
}

// runAfterMailbox calls f after the messages that are in the mailbox now. It uses the continuation of a completed future, because a
// continuation is exempt from the mailbox limit and delays a graceful stop. Unlike the application's continuations, f is not a step.
func (rn *runner) runAfterMailbox(f func()) {
	done := rn.actorCtx.System().NewFuture(0)
	done.Complete(true)

	rn.registeringInternal = true
	rn.actorCtx.ReenterAfter(done, func(any, error) { f() })
	rn.registeringInternal = false
}
