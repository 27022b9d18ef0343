package persistence

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file makes a continuation run as a step. A continuation is a callback that a handler registers, with grain.Await or
// actor.Context.ReenterAfter, and that the actor runs later, between other messages. It may change the state and answer the message just
// as the handler may, so it needs the same savepoint and the same save.

// wrapContinuation is the hook that package actor calls whenever a handler registers the continuation then. It returns the function that
// the actor runs in place of then.
func (k *Kind) wrapContinuation(ctx actor.Context, then grains.Continuation) grains.Continuation {
	if a := k.activationByHandle(handleOf(ctx)); a != nil {
		return a.runner.wrapContinuation(ctx, then)
	}
	return then
}

// wrapContinuation returns a function that runs then as a further step of the current message.
func (rn *runner) wrapContinuation(ctx actor.Context, then grains.Continuation) grains.Continuation {
	parent := rn.currentStep()
	if rn.registeringInternal || parent == nil {
		return then
	}
	msg := parent.trackedMessage
	isAwait := parent.calledAwait

	// An incoming filter may undo the run of the handler that is registering the continuation (filter.go). The continuation of grain.Await
	// is then skipped. Any other still runs, but its changes are discarded.
	var awaitingRun *handlerRun
	switch {
	case parent.inHandlerRun && isAwait:
		awaitingRun = parent.lastHandlerRun
		awaitingRun.awaitCalls++
	case parent.inHandlerRun:
		then = rn.discardIfRunUndone(parent.lastHandlerRun, then)
	}

	if isAwait {
		rn.pendingAwaits++
		msg.hasAwaited = true
		then = rn.skipIfInterrupted(then)
	}
	rn.pendingContinuations++
	rn.replier.countContinuations(msg, 1)

	return func(value any, err error) {
		rn.batch.startOverdueTimer()
		rn.pendingContinuations--
		if isAwait {
			defer func() { rn.pendingAwaits-- }()
		}
		if awaitingRun != nil && awaitingRun.undone {
			rn.flush() // an activation that needs a reload may have been waiting only for this continuation
			return
		}

		step := rn.newStep(ctx, msg)
		fatalErr := rn.replier.beginContinuation(step)
		rn.run(step, func(actor.Context) {
			if fatalErr == nil {
				then(value, err)
			} else { // nothing more can be saved, so the step ends like one whose save fails
				rn.replier.failAndStop(fatalErr)
			}
		})
	}
}
