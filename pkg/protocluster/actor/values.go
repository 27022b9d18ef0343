package actor

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// messageWithValues wraps the message of a Context that has its own values. A field in Context would
// make every message pay for the feature.
type messageWithValues struct {
	values  context.Context //nolint:containedctx // used only for its values
	message any
}

type contextKey struct{}

// WithValues returns a copy of c that has the values of ctx, which must be derived from
// c. Cancellation and the deadline are unchanged. It is intended for middleware.
func (c Context) WithValues(ctx context.Context) Context {
	c.message = &messageWithValues{ctx, c.Message()}
	return c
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
