package persistence

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file makes a continuation run as a step. A continuation is a callback that a handler registers, with grain.Await or
// actor.Context.ReenterAfter, and that the actor runs later, between other messages. It may change the state and answer the message just
// as the handler may, so it needs the same savepoint and the same save.

// wrapContinuation is the hook that package actor calls whenever a handler registers a continuation, here named then. It returns the
// function that the actor runs in its place.
func (k *Kind) wrapContinuation(ctx actor.Context, then grains.Continuation) grains.Continuation {
	if a := k.activationByHandle(handleOf(ctx)); a != nil {
		return a.runner.wrapContinuation(ctx, then)
	}
	return then
}

// wrapContinuation returns a function that runs then as a further step of the current message.
func (rn *runner) wrapContinuation(ctx actor.Context, then grains.Continuation) grains.Continuation {
	parent := rn.currentStep()                   // the step that is registering the continuation
	if parent == nil || rn.registeringInternal { // it belongs to no message, or is the runner's own; see runAfterMailbox
		return then
	}
	msg := parent.trackedMessage
	isAwait := parent.calledAwait

	// If an incoming filter has called the handler, that run of the handler may be undone later (filter.go). A continuation of grain.Await
	// is then skipped. Any other continuation still runs, but its changes are discarded.
	var awaitingRun *handlerRun // the run that has called grain.Await, if a filter has started it
	switch {
	case parent.inHandlerRun && isAwait:
		awaitingRun = parent.lastHandlerRun
		awaitingRun.awaitCalls++
	case parent.inHandlerRun:
		then = rn.discardIfRunUndone(parent.lastHandlerRun, then)
	}

	// Count the continuation as pending, for the activation and for its message.
	if isAwait {
		rn.pendingAwaits++
		msg.hasAwaited = true
		then = rn.skipIfInterrupted(then)
	}
	rn.pendingContinuations++
	rn.replier.countContinuations(msg, 1)

	return func(value any, err error) {
		rn.batch.startOverdueTimer() // the continuation may take long, and must not delay the save of earlier steps indefinitely
		rn.pendingContinuations--
		if isAwait {
			defer func() { rn.pendingAwaits-- }() // it counts while it runs too; see checkChangeOutsideStep
		}

		if awaitingRun != nil && awaitingRun.undone {
			// The continuation is skipped, and the undoing has already removed it from its message's count. An activation that has to
			// reload its state may have been waiting only for this continuation, and flush is what stops it.
			rn.flush()
			return
		}
		rn.runContinuation(ctx, msg, func() { then(value, err) })
	}
}

// runContinuation runs continuation as a step of msg. If the activation can save nothing more, the step skips the continuation, and ends
// like one whose save has failed.
func (rn *runner) runContinuation(ctx actor.Context, msg *trackedMessage, continuation func()) {
	step := rn.newStep(ctx, msg)
	fatalErr := rn.replier.beginContinuation(step)
	rn.run(step, func(actor.Context) {
		if fatalErr == nil {
			continuation()
		} else {
			rn.replier.failAndStop(fatalErr)
		}
	})
}
