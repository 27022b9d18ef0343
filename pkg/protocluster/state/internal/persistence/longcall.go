package persistence

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file delays an activation's move to another member until its long-running calls have finished. A long-running call is a posted or
// scheduled call that waits in grain.Await. Moving the grain would interrupt the call, and repeat its work.
//
// So that the delay ends, new long-running calls are held back: they stay in the store until after the move. That must be decided before
// their method runs, because a method may acquire something that its work releases. The decision therefore rests on what this process has
// seen of each method so far:
//
//   - A method that has called grain.Await is long-running.
//   - One that has only succeeded without it is quick, and always runs.
//   - Any other is untried. Its calls run while a move is being delayed, because one of them may cancel the long-running call. They are
//     held back only once the move could no longer wait for them.
//
// This file classifies the methods. The cluster's own record of the activation, which moveDelayer returns, decides about each call.

// admitLongCall reports whether the method of msg, a posted call, may run on this activation. If the method may run long, a move waits for
// the call until endLongCall.
func (i *activationInfo) admitLongCall(msg *trackedMessage) bool {
	if !i.mayRunLong(msg.method()) {
		return true
	}

	admitted := i.beginLongCall(msg)
	if !admitted {
		i.endLongCall(msg) // beginLongCall registers a call even if it is held back
	}
	return admitted
}

// mayRunLong reports whether a method is long-running, or is untried and could turn out to be.
func (k *Kind) mayRunLong(method methodKey) bool {
	if isLong, known := k.longMethods.Load(method); known {
		return isLong.(bool)
	}

	// Only a typed grain, which implements a protobuf service, is expected to await. A Manual kind's calls never delay a move.
	return k.hasService && !k.savesManually
}

// beginLongCall makes a move wait for msg. It reports false if msg should be held back instead.
func (i *activationInfo) beginLongCall(msg *trackedMessage) (admitted bool) {
	_, known := i.longMethods.Load(msg.method())
	ctx := msg.arrivalCtx
	msg.longCall = &grains.LongCall{Method: ctx.Method(), ID: ctx.Header(grains.MessageID), Began: time.Now(), Untried: !known}
	return i.moveDelayer().BeginCall(msg.longCall)
}

// endLongCall keeps a move from waiting any longer for msg.
func (i *activationInfo) endLongCall(msg *trackedMessage) {
	if msg.longCall != nil {
		i.moveDelayer().EndCall(msg.longCall)
		msg.longCall = nil
	}
}

// endLongCallIfDone lets a move go ahead if the step that has ended was the last one that the move had to wait for.
func (sf *stepFinisher) endLongCallIfDone() {
	step := sf.step
	if step.longCall == nil {
		return // no move waits for this message
	}
	awaitsContinuation := step.hasAwaited && sf.facts.HasContinuations
	handlerStillRuns := sf.facts.End == commit.CalledSave
	if awaitsContinuation || handlerStillRuns {
		return
	}

	if sf.succeeded() && !sf.facts.Interrupted {
		const isLong = false
		sf.longMethods.LoadOrStore(step.method(), isLong) // if the method was untried, it is now known to be quick
	}
	sf.endLongCall(step.trackedMessage)
}

// moveDelayer returns the cluster's own record of this activation, which delays its move.
func (i *activationInfo) moveDelayer() grains.Activation { return grains.ActivationOf(i.actorCtx) }

// A methodKey identifies a method. If a call names no method, the type of its message stands for the method.
type methodKey struct{ name, messageType string }

// method returns the method of m, which is a posted or scheduled call.
func (m *trackedMessage) method() methodKey {
	key := methodKey{name: m.arrivalCtx.Method()}
	if key.name == "" && m.posted != nil {
		key.messageType = m.posted.Payload.Type
	}
	return key
}

// strandedByShutdown reports whether m is a long-running call on a member that is shutting down, and has failed to reach a kind whose hosts
// have all gone. Such a failure is not the call's fault.
func (m *trackedMessage) strandedByShutdown() bool {
	return m.longCall != nil && m.longCall.Stranded.Load()
}

// workCounter returns the function that grain.Await calls with 1 before it runs the work of msg, and with -1 afterward. If the application
// has limited how many calls of the method may run at once, the work counts toward that limit while it runs. Otherwise the result is nil.
func (i *activationInfo) workCounter(msg *trackedMessage) func(delta int) {
	countWork := msg.posted.WorkCounter()
	if countWork == nil {
		return nil
	}

	delayer := i.moveDelayer()
	return func(delta int) {
		countWork(delta)
		delayer.CountLimitedWork(delta)
	}
}
