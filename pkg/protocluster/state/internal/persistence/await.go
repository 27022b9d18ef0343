package persistence

import (
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file enforces the rules of grain.Await, which runs slow work in another goroutine. A method that calls it has two steps: the
// method itself, and the continuation that receives the work's result.
//
// The member may crash or move the grain between the two, and the whole call then runs again. That is safe only if the first step has
// changed nothing, so the rules are these:
//
//   - The method must not change anything, before or after its call of Await, and must not reply.
//   - The work must not change the state.
//   - If the library has canceled the work, the continuation is skipped, and the call runs again.

var errChangedBeforeAwait = errors.New("state: the method changed the state, posted or scheduled " +
	"outside the continuation of grain.Await; make the change in the continuation, or in an earlier method that posts this one")

var errRepliedBeforeAwait = errors.New("state: the call was answered before the continuation of grain.Await had run; " +
	"have the method return its results unchanged, and filters pass a nil reply on")

var errChangedInWork = errors.New("state: the state was changed between two calls, probably by the work of grain.Await, " +
	"which runs in another goroutine; return the result from the work, and change the state in the continuation")

// Await is called by grain.Await before the work starts. It fails if the call has already changed anything. Its result says who retries the
// call if the work is canceled. The zero result means that no one does. Await implements grains.Persistence.
func (k *Kind) Await(ctx context.Context) (grains.Awaiting, error) {
	step := currentStep(ctx)
	if step == nil || k.savesManually { // a Manual kind saves nothing between the steps, so the rules don't apply
		return grains.Awaiting{}, nil
	}
	step.calledAwait = true

	a := activationOf(ctx)
	if a.workingCopy.changedBeforeAwait(step) {
		step.invalidate(errChangedBeforeAwait)
	}

	// The library retries a posted or scheduled call. A caller retries a request if it has a key or needs none.
	step.retryable = step.arrival.IsPostedOrReminder() || step.arrival.HasKey() || k.isIdempotent(step.trackedMessage)
	if !step.retryable || step.invalidErr != nil {
		return grains.Awaiting{}, step.invalidErr
	}

	// a.ended tells the work when the activation has ended, and the continuation can no longer run.
	if a.ended == nil {
		a.ended, a.signalEnd = context.WithCancel(context.WithoutCancel(a.actorCtx))
	}
	if !step.arrival.IsPostedOrReminder() { // it is a request, which its caller retries
		return grains.Awaiting{Class: grains.Requested, Abandoned: a.ended}, nil
	}

	// It is a posted or scheduled call, which the library retries. A move to another member waits for such a call; see longcall.go.
	k.longMethods.Store(step.method(), true) // the method is now known to be long-running
	if step.longCall == nil {                // the method was thought to be quick, so the call was not registered before it ran
		a.beginLongCall(step.trackedMessage)
	}
	return grains.Awaiting{Class: grains.Durable, Abandoned: a.ended, Working: a.workCounter(step.trackedMessage)}, nil
}

// changedBeforeAwait reports whether the call of step has changed anything so far, in this step or in one that has been saved.
func (w *workingCopy) changedBeforeAwait(step *step) bool {
	current, err := w.encode()
	if err != nil { // the state could be encoded before, so it has changed
		return true
	}
	hasSaved := !step.HasStoredNothing()
	return hasSaved || w.changedDataSince(&step.savepoint, w.ignoreByteOrder(current))
}

// isIdempotent reports whether msg is a call of a method that its caller retries without an idempotency key. That holds for a read-only
// method. In a kind that deduplicates, it holds for every call that arrives without a key, because the library generates one for each
// call that needs it.
func (k *Kind) isIdempotent(msg *trackedMessage) bool {
	method := msg.arrivalCtx.Method()
	if msg.arrival != commit.UnkeyedRequest || method == "" {
		return false
	}
	return k.deduplicates() || k.readOnlyMethods[method] != nil
}

// invalidateIfAwaitMisused makes a step that has ended invalid if it has called Await, and then changed something or replied.
func (sf *stepFinisher) invalidateIfAwaitMisused() {
	step := sf.step
	hasFailedAlready := step.invalidErr != nil || sf.facts.End == commit.Panicked
	if !step.calledAwait || hasFailedAlready {
		return
	}

	// Replacing a nil map or slice with an empty one is allowed, so compare again without that difference. It is saved, but the call can
	// still safely run again. A state that can't be stored, or has the remains of a failed undo, has changed in any case.
	mayBeHarmless := sf.unstorableErr == nil && !step.undoFailed
	if sf.facts.Changed && mayBeHarmless {
		sf.facts.Changed = sf.workingCopy.changedDataSince(&step.savepoint, sf.encoded)
	}

	switch {
	case sf.facts.Changed:
		step.invalidErr = errChangedBeforeAwait
	case sf.facts.Answer == commit.Reply && !step.arrival.IsPostedOrReminder(): // only a request has a caller that would get the reply
		step.invalidErr = errRepliedBeforeAwait
	default:
		return
	}
	sf.facts.End = commit.Invalid
}

// checkChangeOutsideStep is called at the beginning of step. If the state has changed since the last step while a grain.Await is pending,
// the work has probably changed it. Such a change must not be saved, so this step and later ones fail until the activation is replaced.
func (rn *runner) checkChangeOutsideStep(step *step) {
	if rn.savesManually || rn.Journal() != nil { // a Manual kind may have unsaved changes, and a journal has its own audits
		return
	}

	if rn.pendingAwaits > 0 && !rn.changedOutsideStep {
		// Compare the state with the one that the last step has left, ignoring harmless differences.
		working := rn.workingCopy
		current, err := working.encode()
		if err != nil || working.changedBeyondAllocation(working.ignoreByteOrder(current)) {
			rn.client.Warn(errChangedInWork.Error())
			rn.changedOutsideStep = true
		}
	}

	if rn.changedOutsideStep {
		step.invalidate(errChangedInWork)
		rn.needsReload = true // flush replaces the activation once no work is in progress
	}
}

// skipIfInterrupted wraps then, the continuation of grain.Await, so that it is skipped if its call was erased or interrupted.
func (rn *runner) skipIfInterrupted(then grains.Continuation) grains.Continuation {
	return func(value any, err error) {
		step := rn.currentStep()
		switch {
		case step.posted != nil && step.posted.Erased():
			// An erasure has deleted the call, and the continuation would write to the erased grain.
		case step.workWasCanceled(value), step.interrupted():
			// The continuation would mistake the interruption for the work's own failure.
			step.continuationSkipped = true
		default:
			then(value, err)
		}
	}
}

// workWasCanceled reports whether the work of grain.Await, whose continuation s is, has failed after the library has canceled it. The
// argument workResult is the value that the continuation gets. Work that has succeeded despite a cancellation is not repeated.
func (s *step) workWasCanceled(workResult any) bool {
	work, ok := workResult.(interface{ Failed() bool }) // actor.Reenter passes the work's error in the value
	if ok && !work.Failed() {
		return false
	}

	// A cancellation counts only if someone will retry the call. A stranded call is treated as canceled; see interrupt.go.
	canceled := s.retryable && errors.Is(s.ctx.Err(), context.Canceled)
	return canceled || s.strandedByShutdown()
}
