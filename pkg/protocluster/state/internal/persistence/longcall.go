package persistence

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file delays an activation's move to another member until its long-running calls have finished. A long-running call is a posted or
// scheduled call that waits in grain.Await. So that the delay ends, new long-running calls are held back until after the move. That must be
// decided before their method runs, because a method may acquire something that its work releases.
//
// The decision rests on what this process has seen of each method:
//
//   - A method that has called grain.Await is long-running.
//   - One that has only succeeded without it is quick, and always runs.
//   - Any other is untried. It runs while a move is being delayed, because it may cancel the long-running call. It is held back only if
//     the move could no longer wait for it.

// A methodKey identifies a method. The name is empty for a call that selects its method by the type of its message.
type methodKey struct{ name, messageType string }

// moveDelayer returns the part of the cluster that delays this activation's move.
func (i *activationInfo) moveDelayer() grains.Activation { return grains.ActivationOf(i.actorCtx) }

// method returns the method of r, which is a posted or scheduled call.
func (r *trackedMessage) method() methodKey {
	key := methodKey{name: r.ctx.Method()}
	if key.name == "" && r.posted != nil {
		key.messageType = r.posted.Payload.Type
	}
	return key
}

// mayRunLong reports whether m is long-running, or is untried and could call grain.Await.
func (k *Kind) mayRunLong(m methodKey) bool {
	if isLong, known := k.longMethods.Load(m); known {
		return isLong.(bool)
	}
	return k.hasService && !k.savesManually
}

// admitLongCall reports whether the method of a posted or scheduled call may run on this activation. If it may run long, a move waits
// for it until endLongCall.
func (i *activationInfo) admitLongCall(r *trackedMessage) bool {
	if !i.mayRunLong(r.method()) || i.beginLongCall(r) {
		return true
	}
	i.endLongCall(r)
	return false
}

// beginLongCall makes a move wait for r. It reports false if r should be held back instead.
func (i *activationInfo) beginLongCall(r *trackedMessage) (admitted bool) {
	_, known := i.longMethods.Load(r.method())
	r.longCall = &grains.LongCall{Method: r.ctx.Method(), ID: r.ctx.Header(grains.MessageID), Began: time.Now(), Untried: !known}
	return i.moveDelayer().BeginCall(r.longCall)
}

// endLongCall keeps a move from waiting any longer for r.
func (i *activationInfo) endLongCall(r *trackedMessage) {
	if r.longCall != nil {
		i.moveDelayer().EndCall(r.longCall)
		r.longCall = nil
	}
}

// endLongCallIfDone lets a move go ahead if the step was the last of a long-running call.
func (sf *stepFinisher) endLongCallIfDone() {
	s := sf.step
	hasMoreSteps := s.hasAwaited && sf.facts.HasContinuations || sf.facts.End == commit.CalledSave
	if s.longCall == nil || hasMoreSteps {
		return
	}
	if succeeded := sf.facts.End == commit.Returned && !sf.facts.Answer.Failure() && !sf.facts.Interrupted; succeeded {
		sf.longMethods.LoadOrStore(s.method(), false) // an untried method is now known to be quick
	}
	sf.endLongCall(s.trackedMessage)
}

// strandedByShutdown reports whether r is a long-running call that a shutdown may have deprived of a grain that it needs.
func (r *trackedMessage) strandedByShutdown() bool {
	return r.longCall != nil && r.longCall.Stranded.Load()
}

// workCounter returns a function that counts the running work of r against its method's concurrency limit, or nil if there is
// no limit.
func (i *activationInfo) workCounter(r *trackedMessage) func(delta int) {
	countWork := r.posted.WorkCounter()
	delayer := i.moveDelayer()
	if countWork == nil {
		return nil
	}
	return func(delta int) {
		countWork(delta)
		delayer.CountLimitedWork(delta)
	}
}
