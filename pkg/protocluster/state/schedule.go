package state

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// Schedule implements grains.Calendar. A scheduled call is a reminder whose name holds the call.
func (k *keeper) Schedule(ctx context.Context, p grains.Post, at time.Time, every time.Duration) {
	a := modifying(ctx, "Schedule")
	if a == nil {
		return
	}
	call := grains.ScheduledCall{Method: p.Method, Type: typeName(p.Message)}
	err := fmt.Errorf("the request is a %T, not a protobuf message", p.Message)
	if m, ok := p.Message.(proto.Message); ok {
		call.Data, err = proto.MarshalOptions{Deterministic: true}.Marshal(m)
	}
	switch name := call.Name(); {
	case err != nil:
		a.reject(fmt.Errorf("schedule %s: %v", p.Method, err)) //nolint:errorlint // the cause doesn't describe the caller's request
	case at.IsZero() && len(name) > maxNameBytes: // no such call is stored
	case at.IsZero():
		Forget(ctx, name)
	case len(name) > maxNameBytes:
		a.reject(fmt.Errorf("schedule %s: a request of %d bytes is too large; keep the data in the state, or post the call with state.After",
			p.Method, len(call.Data)))
	default:
		Remind(ctx, Reminder{Name: name, At: at, Every: every})
	}
}

// callScheduled returns a handler that passes the request of call to next.
func (a *activation) callScheduled(call grains.ScheduledCall, next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		request, err := a.client.node.Remote().Types().Decode(call.Type, call.Data)
		if err != nil {
			ctx.Respond(err)
			return
		}
		next(ctx.WithMessage(request))
	}
}
