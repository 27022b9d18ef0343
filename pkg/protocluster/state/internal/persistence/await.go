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

// Await is called by grain.Await before the work starts. It fails if the call has already changed anything. Its result says whether and how
// the call is retried if the work is canceled, and is zero if it is not. Await implements grains.Persistence.
func (k *Kind) Await(ctx context.Context) (grains.Awaiting, error) {
	step := currentStep(ctx)
	if step == nil || k.savesManually { // a Manual kind saves nothing between the steps, so the rules don't apply
		return grains.Awaiting{}, nil
	}
	step.calledAwait = true

	a := activationOf(ctx)
	working := &a.workingCopy
	current, err := working.encode()
	hasSaved := !step.HasStoredNothing()
	if hasSaved || err != nil || working.changedDataSince(&step.savepoint, working.ignoreByteOrder(current)) {
		step.invalidate(errChangedBeforeAwait)
	}

	step.retryable = step.arrival.IsPostedOrReminder() || step.arrival.HasKey() || k.isIdempotent(step.trackedMessage)
	if !step.retryable || step.invalidErr != nil {
		return grains.Awaiting{}, step.invalidErr
	}

	// The work gets a signal for when the activation has ended, and the continuation can no longer run.
	if a.ended == nil {
		a.ended, a.signalEnd = context.WithCancel(context.WithoutCancel(a.actorCtx))
	}
	if !step.arrival.IsPostedOrReminder() { // it is a request, which its caller retries
		return grains.Awaiting{Class: grains.Requested, Abandoned: a.ended}, nil
	}

	// It is a posted or scheduled call, which the library retries. A move to another member waits for such a call; see longcall.go.
	k.longMethods.Store(step.method(), true)
	if step.longCall == nil { // the method was thought to be quick, so the call was not registered before it ran
		a.beginLongCall(step.trackedMessage)
	}
	return grains.Awaiting{Class: grains.Durable, Abandoned: a.ended, Working: a.workCounter(step.trackedMessage)}, nil
}

// isIdempotent reports whether msg is a call of a method that its caller retries without an idempotency key. That holds for a read-only
// method. It also holds for any call without a key in a kind that deduplicates, where all other calls of methods get a generated key.
func (k *Kind) isIdempotent(msg *trackedMessage) bool {
	method := msg.arrivalCtx.Method()
	return msg.arrival == commit.UnkeyedRequest && method != "" && (k.deduplicates() || k.readOnlyMethods[method] != nil)
}

// invalidateIfAwaitMisused makes a step that has ended invalid if it has called Await, and then changed something or replied.
func (sf *stepFinisher) invalidateIfAwaitMisused() {
	step := sf.step
	if !step.calledAwait || step.invalidErr != nil || sf.facts.End == commit.Panicked {
		return
	}

	// Replacing a nil map or slice with an empty one is allowed. It is saved, but the call can still safely run again.
	if sf.facts.Changed && sf.unstorableErr == nil && !step.undoFailed {
		sf.facts.Changed = sf.workingCopy.changedDataSince(&step.savepoint, sf.encoded)
	}

	switch {
	case sf.facts.Changed:
		step.invalidErr = errChangedBeforeAwait
	case sf.facts.Answer == commit.Reply && !step.arrival.IsPostedOrReminder():
		step.invalidErr = errRepliedBeforeAwait
	default:
		return
	}
	sf.facts.End = commit.Invalid
}

// checkChangeOutsideStep is called at the beginning of step. If the state has changed since the last step while a grain.Await is pending,
// the work has probably changed it. Such a change must not be saved, so this step and later ones fail until the activation is replaced.
func (rn *runner) checkChangeOutsideStep(step *step) {
	needsCheck := !rn.savesManually && rn.Journal() == nil // a Manual kind may have unsaved changes, and a journal has its own audits
	if needsCheck && rn.pendingAwaits > 0 && !rn.changedOutsideStep {
		working := rn.workingCopy
		current, err := working.encode()
		if err != nil || working.changedBeyondAllocation(working.ignoreByteOrder(current)) {
			rn.client.Warn(errChangedInWork.Error())
			rn.changedOutsideStep = true
		}
	}

	if rn.changedOutsideStep {
		step.invalidate(errChangedInWork)
		rn.needsReload = true
	}
}

// skipIfInterrupted wraps then, the continuation of grain.Await, so that it is skipped if its call was erased or interrupted. Work
// that returns no error despite a cancellation has a result, and is not repeated.
func (rn *runner) skipIfInterrupted(then grains.Continuation) grains.Continuation {
	return func(value any, err error) {
		work, ok := value.(interface{ Failed() bool }) // actor.Reenter passes the work's error in the value
		workSucceeded := ok && !work.Failed()
		step := rn.currentStep()
		canceled := step.retryable && errors.Is(step.ctx.Err(), context.Canceled) || step.strandedByShutdown()

		switch {
		case step.posted != nil && step.posted.Erased():
			// An erasure has deleted the call, and the continuation would write to the erased grain.
		case step.interrupted(), canceled && !workSucceeded:
			// The continuation would mistake the interruption for the work's own failure.
			step.continuationSkipped = true
		default:
			then(value, err)
		}
	}
}
