package activation

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// A lazyStart is the outcome of [Activation.StartLate].
type lazyStart struct {
	stopped bool  // the actor has stopped instead of handling its first message
	err     error // why, if its start has failed
}

// MayStartLate reports whether a middleware may postpone the *Started handler that it has just received. A restart may not, and neither
// may an attempt soon after a failed lazy start, because a message has already asked for that start.
func (a *Activation) MayStartLate() bool {
	isRestart := a.life.start == serving
	return !isRestart && !a.table.Failures.retriesLazyStart(a.ID)
}

// StartLate runs a *Started handler that a middleware has postponed, and reports whether the message of ctx can now be handled. If not,
// it returns to the front of the mailbox. If the handler fails or stops the actor, the activation ends as during an ordinary start.
func (a *Activation) StartLate(ctx actor.Context, handler actor.ReceiveFunc) (canHandle bool) {
	actors, system := actor.Internal(hooks.Key{}), ctx.System().Internal(hooks.Key{})
	started := actors.OnBehalf(actors.AsStarted(ctx), ctx.Envelope())

	a.suspended.Store(false) // the lease has admitted the message
	if err := a.runStarted(started, handler); err != nil {
		a.lazy.err = a.blameLease(err)
		system.Kill(ctx.Self())
	}
	a.lazy.stopped = system.Stopped(started)

	if a.lazy.stopped || a.suspended.Load() || ctx.Err() != nil {
		actors.HandleNext(ctx, []actor.Envelope{ctx.Envelope()})
		return false
	}
	return true
}
