package state

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
)

// ScheduledFor returns the time that the scheduled call that is being handled is for, or the zero time for any other
// message. It stays the same when the call is retried. If several times were overdue together, it is the latest of them with
// [Edition2026] or [ContinueSchedules], and otherwise the earliest. Its location is UTC.
func ScheduledFor(ctx context.Context) time.Time {
	at, _ := ctx.Value(scheduledForKey{}).(time.Time)
	return at
}

type scheduledForKey struct{}

func withScheduledFor(ctx actor.Context, at time.Time) actor.Context {
	return ctx.WithValues(context.WithValue(ctx, scheduledForKey{}, at.UTC()))
}

// waitPastDue waits until this member's clock has left the millisecond that a scheduled call is for. If the call sets its
// schedule from time.Now, that would otherwise name its own time. A test's clock, which is exactly on time, doesn't wait.
func waitPastDue(ctx actor.Context, due time.Time) {
	if late := time.Since(due); 0 < late && late < time.Millisecond {
		defer ctx.System().Internal(bridge.Key{}).Yield(ctx)()
		background.Sleep(ctx, time.Millisecond-late)
	}
}

// Schedule implements grains.Calendar. A schedule is a reminder whose name holds the call.
func (k *keeper) Schedule(ctx context.Context, p grains.Post, at time.Time, every time.Duration) {
	k.setSchedule(ctx, p, schedule.Rule{First: at.Truncate(time.Millisecond), Every: every}, nil)
}

// ScheduleOn implements grains.Calendar.
func (k *keeper) ScheduleOn(ctx context.Context, p grains.Post, cron, zone string) {
	c := schedule.Calendar{Cron: cron, Zone: zone}
	invalid := c.Check(time.Now())
	if k.edition == 0 {
		invalid = errors.New("a calendar needs a kind with state.Edition2026.Durable")
	}
	k.setSchedule(ctx, p, schedule.Rule{Calendar: c}, invalid)
}

// setSchedule sets the schedule of p, or fails the step if that or its calendar is invalid.
func (k *keeper) setSchedule(ctx context.Context, p grains.Post, rule schedule.Rule, badCalendar error) {
	a := modifying(ctx, "Schedule")
	if a == nil {
		return
	}
	defer a.drafting.Unlock()
	call, err := scheduledCall(p)
	r := Reminder{Name: call.Name(), At: rule.First, Every: rule.Every}
	switch {
	case err != nil:
	case badCalendar != nil:
		err = fmt.Errorf("schedule %s: %w", p.Method, badCalendar)
	case len(r.Name) > maxNameBytes:
		err = fmt.Errorf("schedule %s: a request of %d bytes is too large; use a shorter name, or post the call with state.After",
			p.Method, len(call.Data))
	default:
		err = r.validate()
	}
	rule.Every = rule.Every.Truncate(time.Millisecond)
	if err != nil {
		a.steps.reject(err)
	} else if !k.continuesSchedules {
		a.restartSchedule(a.client.book(r))
	} else if err := a.planner.set(ctx, r.Name, rule); err != nil {
		a.replies.fail(err)
	}
}

// Unschedule implements grains.Calendar.
func (k *keeper) Unschedule(ctx context.Context, p grains.Post) {
	a := modifying(ctx, "Unschedule")
	if a == nil {
		return
	}
	defer a.drafting.Unlock()
	call, err := scheduledCall(p)
	switch name := call.Name(); {
	case err != nil:
		a.steps.reject(err)
	case len(name) > maxNameBytes: // no such call is stored
	case !k.continuesSchedules:
		a.state.cancelReminder(name)
	default:
		if err := a.planner.cancel(ctx, name); err != nil {
			a.replies.fail(err)
		}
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
