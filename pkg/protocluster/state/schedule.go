package state

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// Schedule implements grains.Calendar. A scheduled call is a reminder whose name holds the call.
func (k *keeper) Schedule(ctx context.Context, p grains.Post, at time.Time, every time.Duration) {
	a := modifying(ctx, "Schedule")
	if a == nil {
		return
	}
	defer a.drafting.Unlock()
	call, err := scheduledCall(p)
	switch name := call.Name(); {
	case err != nil:
		a.steps.reject(err)
	case len(name) > maxNameBytes:
		a.steps.reject(fmt.Errorf("schedule %s: a request of %d bytes is too large; use a shorter name, or post the call with state.After",
			p.Method, len(call.Data)))
	default:
		a.schedule(ctx, Reminder{Name: name, At: at, Every: every})
	}
}

// Unschedule implements grains.Calendar.
func (k *keeper) Unschedule(ctx context.Context, p grains.Post) {
	a := modifying(ctx, "Unschedule")
	if a == nil {
		return
	}
	defer a.drafting.Unlock()
	if call, err := scheduledCall(p); err != nil {
		a.steps.reject(err)
	} else if name := call.Name(); len(name) <= maxNameBytes { // otherwise no such call is stored
		a.state.cancelReminder(name)
	}
}

func scheduledCall(p grains.Post) (call grains.ScheduledCall, err error) {
	data, err := encodeKey(p.Message)
	if err != nil {
		return call, fmt.Errorf("schedule %s: %v", p.Method, err) //nolint:errorlint // the cause doesn't describe the caller's request
	}
	return grains.ScheduledCall{Method: p.Method, Type: digest.TypeName(p.Message), Data: data}, nil
}

// encodeKey encodes the request of a scheduled call, which identifies its schedule. Only one field is allowed,
// because a later release that sets a further field could no longer cancel the stored schedules.
func encodeKey(request any) ([]byte, error) {
	m, ok := request.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("the request is a %T, not a protobuf message", request)
	}
	key := m.ProtoReflect().New() // without unknown fields
	for field, value := range m.ProtoReflect().Range {
		if field.Number() != 1 || field.Message() != nil {
			return nil, fmt.Errorf("the request sets %s, but only a string or number in field 1 can name a schedule; "+
				"keep other data in the state, or post the call with state.After", field.Name())
		}
		key.Set(field, value)
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(key.Interface())
}

// isScheduledCall reports whether a reminder with the given name runs a method. Only Schedule may set or cancel
// one, because other names can come from a caller.
func isScheduledCall(name string) bool {
	_, ok := grains.ParseScheduledCall(name)
	return ok
}

// label returns the name of a reminder as logs and operators see it. The request of a scheduled call may
// hold secrets.
func label(name string) string {
	if call, ok := grains.ParseScheduledCall(name); ok {
		return call.Method + "()"
	}
	return name
}
