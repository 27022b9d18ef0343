package activation

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
)

// A lateStart is the outcome of [Activation.StartLate].
type lateStart struct {
	stopped bool  // the actor has stopped instead of handling its first message
	err     error // why, if its start has failed
}

// StartLate runs a *Started handler that a middleware has postponed. The message of ctx returns to the front of the mailbox. If the
// handler fails or stops the actor, the activation ends as it would have during an ordinary start.
func (a *Activation) StartLate(ctx actor.Context, handler actor.ReceiveFunc) {
	actors, system := actor.Internal(bridge.Key{}), ctx.System().Internal(bridge.Key{})
	actors.HandleNext(ctx, []actor.Envelope{ctx.Envelope()})
	started := actors.OnBehalf(actors.AsStarted(ctx), ctx.Envelope())

	a.suspended.Store(false) // the lease has admitted the message
	if err := a.runStarted(started, handler); err != nil {
		a.late.err = a.blameLease(err)
		system.Kill(ctx.Self())
	}
	a.late.stopped = system.Stopped(started)
}
