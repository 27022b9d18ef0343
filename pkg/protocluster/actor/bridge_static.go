package actor

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// Internal is like [System.Internal], for the options and operations that need no System.
func Internal(bridge.Key) statics { return statics{} } //nolint:revive // unexported, to stay out of the docs

// statics exports functions of this package to the library. Each is documented where it is defined.
type statics struct{}

func (statics) WithGuard(g guard) PropsOption { return withGuard(g) }

func (statics) WithLifecycle(f func(ctx Context, next ReceiveFunc)) PropsOption {
	return withLifecycle(f)
}

func (statics) WithOuterSenderMiddleware(m ...func(next SendFunc) SendFunc) PropsOption {
	return withOuterSenderMiddleware(m...)
}

func (statics) WithReentry(f func(ctx Context, then grains.Continuation) grains.Continuation) PropsOption {
	return withReentry(f)
}

func (statics) WithUnasked(f func(ctx Context, reply any) (taken bool)) PropsOption {
	return withUnasked(f)
}

// WithSuccession replaces any AfterStop hook; see the fields of succession.
func (statics) WithSuccession(older func(self *PID) backlog, stopped func(*PID, error, bool, backlog)) PropsOption {
	return withSuccession(&succession{older: older, stopped: stopped})
}

func (statics) IsFuture(pid *PID) bool { return pid.isFuture() }

func (statics) SetRoute(f *Future, r route) { f.setRoute(r) }

func (statics) HandleNext(c Context, es []Envelope) { c.handleNext(es) }

// AsStarted returns a context for a *Started handler that runs in place of the message of c.
func (statics) AsStarted(c Context) Context {
	return Context{cell: c.cell, message: new(Started), number: c.number}
}

func (statics) Inherit(c Context, b backlog) { c.cell.inherit(b) }

func (statics) OnBehalf(c Context, e Envelope) Context { return c.onBehalf(e) }

func (statics) WithValues(c Context, values context.Context) Context { return c.withValues(values) } //nolint:revive // c is the context

// Limits returns the overload policy of the virtual actors with the given props, and their mailbox limit, or zero.
func (statics) Limits(p *Props) (policy *grains.Shedding, mailboxLimit int) {
	return p.shedding, p.mailboxLimit
}

func (statics) NoRoom(policy *grains.Shedding, c grains.Claim) error { return noRoom(policy, c) }

func (statics) Cost(policy *grains.Shedding, e Envelope) int64 { return backlogBytes(policy, e) }

func (statics) Forwarded(e Envelope) bool { return e.forwarded() }
