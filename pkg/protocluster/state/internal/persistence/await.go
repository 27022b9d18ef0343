package persistence

import (
	"cmp"
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file enforces the rules of grain.Await, which runs slow work in another goroutine. A method that calls it has two steps: the
// method itself, and the continuation that receives the work's result. They take effect as one: the first step must not change
// anything, so the whole call can safely run again until the second step is saved.

var errChangedBeforeAwait = errors.New("state: the method changed the state, posted or scheduled " +
	"outside the continuation of grain.Await; make the change in the continuation, or in an earlier method that posts this one")

var errRepliedBeforeAwait = errors.New("state: the call was answered before the continuation of grain.Await had run; " +
	"have the method return its results unchanged, and filters pass a nil reply on")

var errChangedInWork = errors.New("state: the state was changed between two calls, probably by the work of grain.Await, " +
	"which runs in another goroutine; return the result from the work, and change the state in the continuation")

// Await implements grains.Persistence. It checks that the current step has changed nothing, and describes how its call is retried.
func (k *Kind) Await(ctx context.Context) (grains.Awaiting, error) {
	s := currentStep(ctx)
	if s == nil || k.savesManually { // a Manual kind saves nothing between the steps
		return grains.Awaiting{}, nil
	}
	s.calledAwait = true
	a := activationOf(ctx)
	w := &a.workingCopy
	current, err := w.encode()
	hasSaved := !s.HasStoredNothing()
	if hasSaved || err != nil || w.changedDataSince(&s.savepoint, w.ignoreByteOrder(current)) {
		s.invalidErr = cmp.Or(s.invalidErr, errChangedBeforeAwait)
	}

	s.retryable = s.arrival.IsPostedOrReminder() || s.arrival.HasKey() || k.isIdempotent(s.trackedMessage)
	if !s.retryable || s.invalidErr != nil {
		return grains.Awaiting{}, s.invalidErr
	}
	if a.ended == nil {
		a.ended, a.signalEnd = context.WithCancel(context.WithoutCancel(a.actorCtx))
	}
	if !s.arrival.IsPostedOrReminder() {
		return grains.Awaiting{Class: grains.Requested, Abandoned: a.ended}, nil
	}
	k.longMethods.Store(s.method(), true)
	if s.longCall == nil { // the method was thought to be quick and has already run, so a move must now wait for this call too
		a.beginLongCall(s.trackedMessage)
	}
	return grains.Awaiting{Class: grains.Durable, Abandoned: a.ended, Working: a.workCounter(s.trackedMessage)}, nil
}

// isIdempotent reports whether the caller of r retries it without an idempotency key. In a kind that deduplicates, that is the only
// reason for a call of a method to have no key.
func (k *Kind) isIdempotent(r *trackedMessage) bool {
	method := r.ctx.Method()
	return r.arrival == commit.UnkeyedRequest && method != "" && (k.deduplicates() || k.readOnlyMethods[method] != nil)
}

// invalidateIfAwaitMisused makes a step invalid if it has called Await and then done what only the continuation may.
func (sf *stepFinisher) invalidateIfAwaitMisused() {
	s := sf.step
	if !s.calledAwait || s.invalidErr != nil || sf.facts.End == commit.Panicked {
		return
	}
	if sf.facts.Changed && sf.unstorableErr == nil && !s.undoFailed {
		sf.facts.Changed = sf.workingCopy.changedDataSince(&s.savepoint, sf.encoded) // a new empty map is saved, but the call may run again
	}

	switch {
	case sf.facts.Changed:
		s.invalidErr = errChangedBeforeAwait
	case sf.facts.Answer == commit.Reply && !s.arrival.IsPostedOrReminder():
		s.invalidErr = errRepliedBeforeAwait
	default:
		return
	}
	sf.facts.End = commit.Invalid
}

// checkChangeOutsideStep warns if the state has changed between steps while a grain.Await is pending, which suggests that Await's
// goroutine has changed it. Such changes must not be saved, so the steps then fail until the activation is replaced.
func (rn *runner) checkChangeOutsideStep(s *step) {
	needsCheck := !rn.savesManually && rn.Journal() == nil // a Manual kind may have unsaved changes, and a journal has its own audits
	if needsCheck && rn.pendingAwaits > 0 && !rn.changedOutsideStep {
		e, err := rn.workingCopy.encode()
		if changed := err != nil || rn.workingCopy.changedBeyondAllocation(rn.workingCopy.ignoreByteOrder(e)); changed {
			rn.client.Warn(errChangedInWork.Error())
			rn.changedOutsideStep = true
		}
	}
	if rn.changedOutsideStep {
		s.invalidErr = cmp.Or(s.invalidErr, errChangedInWork)
		rn.needsReload = true
	}
}

// skipIfInterrupted wraps then, the continuation of grain.Await, so that it is skipped if its call was erased or interrupted. Work
// that returns no error despite a cancellation has a result, and is not repeated.
func (rn *runner) skipIfInterrupted(then grains.Continuation) grains.Continuation {
	return func(value any, err error) {
		work, ok := value.(interface{ Failed() bool }) // actor.Reenter passes the work's error in the value
		succeeded := ok && !work.Failed()
		s := rn.currentStep()
		cutShort := s.retryable && errors.Is(s.ctx.Err(), context.Canceled) || s.strandedByShutdown()
		switch {
		case s.posted != nil && s.posted.Erased(): // the continuation would write to the erased identity
		case s.interrupted(), cutShort && !succeeded: // it would mistake the interruption for the work's result
			s.continuationSkipped = true
		default:
			then(value, err)
		}
	}
}
