package testkit

import "github.com/protocluster/workshop/pkg/protocluster/actor"

// The options in this file let a probe observe an actor without affecting it. The probe
// need not be spawned. The actor's lifecycle messages are not recorded.

// WithMailboxProbe records each message in p before the actor handles it.
func WithMailboxProbe(p *Probe) actor.PropsOption {
	return actor.WithReceiverMiddleware(func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			p.record(ctx.Envelope())
			next(ctx)
		}
	})
}

// WithReceiveProbe records each message in p after the actor has handled it. It omits
// messages whose handler panicked.
func WithReceiveProbe(p *Probe) actor.PropsOption {
	return actor.WithReceiverMiddleware(func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			next(ctx)
			p.record(ctx.Envelope())
		}
	})
}

// WithSendProbe records each of the actor's outgoing messages in p, including requests,
// replies and forwarded messages, before it is sent.
func WithSendProbe(p *Probe) actor.PropsOption {
	return actor.WithSenderMiddleware(func(next actor.SendFunc) actor.SendFunc {
		return func(from actor.Context, to *actor.PID, e actor.Envelope) {
			p.record(e)
			next(from, to, e)
		}
	})
}
