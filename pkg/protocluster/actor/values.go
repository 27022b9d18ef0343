package actor

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// messageWithValues wraps the message of a Context that has its own values or its own scope. A field
// in Context would make every message pay for the feature.
//
//nolint:containedctx // they are parts of a Context
type messageWithValues struct {
	values  context.Context // used only for its values; may be nil
	scope   context.Context // implements Done and Err; may be nil
	message any
}

type contextKey struct{}

// WithValues returns a copy of c that has the values of ctx, which must be derived from
// c. Cancellation and the deadline are unchanged. It is intended for middleware.
func (statics) WithValues(c Context, ctx context.Context) Context { //nolint:revive // c is the context
	c.message = &messageWithValues{ctx, c.ownScope(), c.Message()}
	return c
}

// NewScope returns a context for WithScope. It has no deadline, and is canceled when the actor of c is stopped or suspended.
func (internals) NewScope(c Context) (context.Context, context.CancelCauseFunc) {
	return context.WithCancelCause(c.cell.life.Context(c.number, time.Time{}))
}

// WithScope returns a copy of c that is done when scope is. The message of c must have no deadline.
func (internals) WithScope(c Context, scope context.Context) Context { //nolint:revive // c is the context
	scoped := &messageWithValues{scope: scope, message: c.message}
	if v, ok := c.message.(*messageWithValues); ok {
		scoped.values, scoped.message = v.values, v.message
	}
	c.message = scoped
	return c
}

// ownScope returns the argument of WithScope, or nil.
func (c Context) ownScope() context.Context {
	if v, ok := c.message.(*messageWithValues); ok {
		return v.scope
	}
	return nil
}

// FromContext returns the handler's [Context] from which ctx is derived, if there is one.
func FromContext(ctx context.Context) (Context, bool) {
	c, ok := ctx.Value(contextKey{}).(Context)
	return c, ok
}

// principal returns the value of grains.PrincipalKey. It never comes from the context in which the
// actor was spawned, which belongs to one caller.
func (c Context) principal() any {
	if name := c.Header(grains.PrincipalHeader); name != "" {
		return name
	}
	return nil
}
