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

// This file lets a grain schedule calls of its own methods. A generated client's Schedule and Unschedule methods lead here, through
// grains.Persistence.
//
// Each schedule is stored as a reminder, whose name holds the call to make: the method, and its encoded request. Scheduling the same call
// again therefore replaces the schedule. When the reminder is due, the grain posts the call to itself (schedule_posted.go). A Manual kind
// cannot save such a post, so its reminders call the method directly.
//
// The argument post of these methods describes the call. Their ctx must belong to a running handler. If it doesn't, lockPendingChanges
// reports the mistake, and returns nil.

// Schedule makes the grain of ctx call itself at the time at, or now if that is zero, and then at the interval every, unless that is zero.
func (k *Kind) Schedule(ctx context.Context, post grains.Post, at time.Time, every time.Duration) {
	k.setSchedule(ctx, post, schedule.Rule{First: at, Every: every})
}

// ScheduleOn makes the grain of ctx call itself at the times of a cron expression in a time zone.
func (k *Kind) ScheduleOn(ctx context.Context, post grains.Post, cron, zone string) {
	k.setSchedule(ctx, post, schedule.Rule{Calendar: schedule.Calendar{Cron: cron, Zone: zone}})
}

// setSchedule sets the times of the call that post describes, or fails the step if the schedule is invalid.
func (k *Kind) setSchedule(ctx context.Context, post grains.Post, rule schedule.Rule) {
	a := lockPendingChanges(ctx, "Schedule")
	if a == nil {
		return
	}
	defer a.pendingMu.Unlock()

	rule.First = a.storedTime(rule.First)
	name, err := k.validateSchedule(post, rule)
	if err != nil {
		a.runner.invalidateStep(err)
		return
	}

	rule.Every = rule.Every.Truncate(time.Millisecond)
	if k.savesManually { // the schedule is only a reminder, which callDirectly handles
		a.setReminder(ctx, a.newReminder(name, a.orNow(rule.First), rule.Every))
		return
	}
	if err := a.schedules.set(ctx, name, rule); err != nil { // the stored schedule could not be read
		a.replier.failAndStop(err)
	}
}

// validateSchedule checks that the call that post describes can be scheduled with rule, and returns the name of its reminder.
func (k *Kind) validateSchedule(post grains.Post, rule schedule.Rule) (name string, err error) {
	call, err := scheduledCall(post)
	if err != nil {
		return "", err
	}

	name = call.Name()
	switch {
	case k.savesManually && rule.Calendar != schedule.Calendar{}:
		return "", fmt.Errorf("schedule %s: a calendar cannot be combined with Type.Manual", post.Method)
	case len(name) > storeclient.MaxNameBytes:
		return "", fmt.Errorf("schedule %s: a request of %d bytes is too large; use a shorter name, or post the call with state.After",
			post.Method, len(call.Data))
	}
	return name, reminder.Validate(name, rule.First, rule.Every)
}

// Unschedule cancels the schedule of the call that post describes.
func (*Kind) Unschedule(ctx context.Context, post grains.Post) {
	a := lockPendingChanges(ctx, "Unschedule")
	if a == nil {
		return
	}
	defer a.pendingMu.Unlock()

	call, err := scheduledCall(post)
	if err != nil {
		a.runner.invalidateStep(err)
		return
	}
	name := call.Name()
	if len(name) > storeclient.MaxNameBytes {
		return // setSchedule rejects such a name, so there is nothing to cancel
	}

	if err := a.schedules.cancel(ctx, name); err != nil { // the stored schedule could not be read
		a.replier.failAndStop(err)
	}
}

// scheduledCall returns the call that post describes, in the form that a reminder's name holds.
func scheduledCall(post grains.Post) (call grains.ScheduledCall, err error) {
	data, err := encodeScheduleKey(post.Message)
	if err != nil {
		return call, fmt.Errorf("schedule %s: %v", post.Method, err) //nolint:errorlint // the cause doesn't describe the caller's request
	}
	return grains.ScheduledCall{Method: post.Method, Type: digest.TypeName(post.Message), Data: data}, nil
}

// encodeScheduleKey encodes the request of a scheduled call. The bytes identify the schedule, so they must be the same in every release.
// Only the request's field 1 may be set, and it must not be a message. If a later release of the application set a further field, its
// requests would no longer match the stored schedules, and could not cancel them.
func encodeScheduleKey(request any) ([]byte, error) {
	message, ok := request.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("the request is a %T, not a protobuf message", request)
	}

	key := message.ProtoReflect().New() // a copy leaves out any unknown fields
	for field, value := range message.ProtoReflect().Range {
		if field.Number() != 1 || field.Message() != nil {
			return nil, fmt.Errorf("the request sets %s, but only a string or number in field 1 can name a schedule; "+
				"keep other data in the state, or post the call with state.After", field.Name())
		}
		key.Set(field, value)
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(key.Interface())
}

// callDirectly returns the handler for the reminder of a Manual kind's schedule, which is due at the given time. It decodes the call's
// request, and passes that to the actor's own handler.
func (a *activation) callDirectly(call grains.ScheduledCall, at time.Time, handler actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		request, err := a.client.Types().Decode(call.Type, call.Data)
		if err != nil {
			ctx.Respond(err)
			return
		}
		handler(outbox.WithScheduledFor(ctx, at).WithMessage(request)) // the handler can ask which time the call is for
	}
}
