package outbox

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file has the posted messages through which a schedule calls its own grain. Package schedule decides when to post them.

// NewScheduled returns the message with which the identity of client calls itself for the time at. The name is that of the schedule's
// reminder, and occurrence is that reminder's current ID. The message counts as delayed, so it is not ordered.
func NewScheduled(client *storeclient.Client, name, occurrence string, at time.Time) driver.Message {
	call, _ := grains.ParseScheduledCall(name)
	id := client.ID()
	wake := timers.Later(at, client.Now().Truncate(time.Millisecond))
	return driver.Message{ID: occurrence, From: id, To: id, Method: call.Method, Payload: driver.Payload{Type: call.Type, Data: call.Data},
		Due: at, Delayed: true, Wake: wake}
}

// IsScheduled reports whether a schedule has posted m.
func IsScheduled(m *driver.Message) bool { return rowOf(m).Scheduled() }

// ScheduleName returns the name of the schedule that has posted m, or "" if none has.
func ScheduleName(m *driver.Message) string {
	if !IsScheduled(m) {
		return ""
	}
	return grains.ScheduledCall{Method: m.Method, Type: messageType(m), Data: m.Payload.Data}.Name()
}

// Running returns the time that the unfinished call of a schedule is for, or zero if this activation has none.
func (in *Inbox) Running(schedule string) time.Time {
	for _, p := range in.unfinished {
		if !p.erased && ScheduleName(&p.Message) == schedule {
			return p.Due
		}
	}
	return time.Time{}
}

// ScheduledFor implements state.ScheduledFor.
func ScheduledFor(ctx context.Context) time.Time {
	at, _ := ctx.Value(scheduledForKey{}).(time.Time)
	return at
}

type scheduledForKey struct{}

// WithScheduledFor returns a context for which ScheduledFor returns at.
func WithScheduledFor(ctx actor.Context, at time.Time) actor.Context {
	return actor.Internal(hooks.Key{}).WithValues(ctx, context.WithValue(ctx, scheduledForKey{}, at.UTC()))
}

// waitPastDue waits until this member's clock has left the millisecond that a scheduled call is for. Otherwise a call that schedules itself
// for time.Now would name the time that it is already running for. A test's clock, which is exactly on time, doesn't wait.
func waitPastDue(ctx actor.Context, late time.Duration) {
	if 0 < late && late < time.Millisecond {
		defer ctx.System().Internal(hooks.Key{}).Yield(ctx)()
		background.Sleep(ctx, time.Millisecond-late)
	}
}
