package persistence

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file lets a grain schedule calls of its own methods. Each schedule is stored as a reminder, a timer in the store, whose name
// holds the call to make. When it is due, schedule_posted.go posts the call through the outbox. A Manual kind cannot save such a post, so
// its reminders call the method directly.

// callDirectly returns the handler for the reminder of a Manual kind's schedule. The actor's own handler is next.
func (a *activation) callDirectly(call grains.ScheduledCall, at time.Time, next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if message, err := a.client.Types().Decode(call.Type, call.Data); err != nil {
			ctx.Respond(err)
		} else {
			next(outbox.WithScheduledFor(ctx, at).WithMessage(message))
		}
	}
}

// Schedule implements grains.Persistence.
func (k *Kind) Schedule(ctx context.Context, p grains.Post, at time.Time, every time.Duration) {
	k.setSchedule(ctx, p, schedule.Rule{First: at, Every: every})
}

// ScheduleOn implements grains.Persistence.
func (k *Kind) ScheduleOn(ctx context.Context, p grains.Post, cron, zone string) {
	k.setSchedule(ctx, p, schedule.Rule{Calendar: schedule.Calendar{Cron: cron, Zone: zone}})
}

// setSchedule sets the schedule of p, or fails the step if the schedule is invalid.
func (k *Kind) setSchedule(ctx context.Context, p grains.Post, rule schedule.Rule) {
	a := lockPendingChanges(ctx, "Schedule")
	if a == nil {
		return
	}
	defer a.pendingMu.Unlock()
	rule.First = a.storedTime(rule.First)
	call, err := scheduledCall(p)
	name := call.Name()
	switch {
	case err != nil: // reported below
	case k.savesManually && rule.Calendar != schedule.Calendar{}:
		err = fmt.Errorf("schedule %s: a calendar cannot be combined with Type.Manual", p.Method)
	case len(name) > storeclient.MaxNameBytes:
		err = fmt.Errorf("schedule %s: a request of %d bytes is too large; use a shorter name, or post the call with state.After",
			p.Method, len(call.Data))
	default:
		err = reminder.Validate(name, rule.First, rule.Every)
	}

	rule.Every = rule.Every.Truncate(time.Millisecond)
	switch {
	case err != nil:
		a.runner.invalidateStep(err)
	case k.savesManually:
		a.setReminder(ctx, a.newReminder(name, a.orNow(rule.First), rule.Every))
	default:
		if err := a.schedules.set(ctx, name, rule); err != nil {
			a.replier.failAndStop(err)
		}
	}
}

// Unschedule implements grains.Persistence.
func (k *Kind) Unschedule(ctx context.Context, p grains.Post) {
	a := lockPendingChanges(ctx, "Unschedule")
	if a == nil {
		return
	}
	defer a.pendingMu.Unlock()
	call, err := scheduledCall(p)
	switch name := call.Name(); {
	case err != nil:
		a.runner.invalidateStep(err)
	case len(name) > storeclient.MaxNameBytes: // setSchedule rejects such a name, so there is nothing to cancel
	default:
		if err := a.schedules.cancel(ctx, name); err != nil {
			a.replier.failAndStop(err)
		}
	}
}

func scheduledCall(p grains.Post) (call grains.ScheduledCall, err error) {
	data, err := encodeScheduleKey(p.Message)
	if err != nil {
		return call, fmt.Errorf("schedule %s: %v", p.Method, err) //nolint:errorlint // the cause doesn't describe the caller's request
	}
	return grains.ScheduledCall{Method: p.Method, Type: digest.TypeName(p.Message), Data: data}, nil
}

// encodeScheduleKey encodes the request of a scheduled call, which identifies its schedule. Only one field is allowed,
// because a later release that sets a further field could no longer cancel the stored schedules.
func encodeScheduleKey(request any) ([]byte, error) {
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
