package state

import (
	"context"
	"sync/atomic"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/logs"
)

// ReadOnly declares that the current handler or continuation does not modify the state, so
// the state is not encoded afterward to look for changes. A change made anyway is saved only
// with a later message or when the activation stops, so a crash can lose it.
//
// A typed grain's methods with the option idempotency_level = NO_SIDE_EFFECTS are read-only
// without this call. The first call of such a method is checked for changes, and so is one
// call every ten seconds. If it made any, a warning is logged and the method is no longer
// treated as read-only.
func ReadOnly(ctx context.Context) {
	if a := of(ctx); a != nil {
		a.readOnly = true
	}
}

// A readOnlyMethod is a method that is marked NO_SIDE_EFFECTS.
type readOnlyMethod struct {
	audits logs.Throttle
	writes atomic.Bool // an audit found a change
}

// readOnlyMethods returns the methods of service that have no side effects. The service is
// nil for an untyped kind.
func readOnlyMethods(service protoreflect.ServiceDescriptor) map[string]*readOnlyMethod {
	if service == nil {
		return nil
	}
	methods := make(map[string]*readOnlyMethod)
	for i := range service.Methods().Len() {
		m := service.Methods().Get(i)
		if o, _ := m.Options().(*descriptorpb.MethodOptions); o.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS {
			methods[string(m.Name())] = new(readOnlyMethod)
		}
	}
	return methods
}

// run calls next, and records whether it may have changed the state.
func (a *activation) run(ctx actor.Context, next actor.ReceiveFunc) {
	m, r := a.readOnlyMethods[ctx.Method()], a.request
	a.readOnly = m != nil && !m.writes.Load()
	audit := a.readOnly && !a.manual && !a.state.touched && (r.audited || m.audits.Allow(warnEvery))
	next(ctx)
	if audit {
		r.audited = true
		if !a.state.unchanged() {
			a.readOnly = false
			m.writes.Store(true)
			ctx.System().Logger().Warn("state: the state changed during or before a method that is marked NO_SIDE_EFFECTS; "+
				"remove the option from any method that changes the state", "kind", a.client.id.Kind, "method", ctx.Method())
		}
	}
	a.state.touched = a.state.touched || !a.readOnly
}
