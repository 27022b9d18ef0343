package state

import (
	"context"
	"fmt"
	"maps"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// Schedule implements grains.Calendar. A scheduled call is a reminder whose name holds the call.
func (k *keeper) Schedule(ctx context.Context, p grains.Post, at time.Time, every time.Duration) {
	a := modifying(ctx, "Schedule")
	if a == nil {
		return
	}
	defer a.drafting.Unlock()
	data, err := encodeKey(p.Message)
	call := grains.ScheduledCall{Method: p.Method, Type: digest.TypeName(p.Message), Data: data}
	switch name := call.Name(); {
	case err != nil:
		a.steps.reject(fmt.Errorf("schedule %s: %v", p.Method, err)) //nolint:errorlint // the cause doesn't describe the caller's request
	case at.IsZero() && len(name) > maxNameBytes: // no such call is stored
	case at.IsZero():
		a.state.setReminder(Appointment{ID: a.client.id, Name: name})
	case len(name) > maxNameBytes:
		a.steps.reject(fmt.Errorf("schedule %s: a request of %d bytes is too large; use a shorter name, or post the call with state.After",
			p.Method, len(call.Data)))
	default:
		a.schedule(ctx, Reminder{Name: name, At: at, Every: every})
	}
}

// schedule sets the reminder of a scheduled call, which may be in progress.
func (a *activation) schedule(ctx context.Context, r Reminder) {
	serial := newSerial()
	s := a.steps.current()
	own := s != nil && s.reminder().GetName() == r.Name
	switch {
	case own && s.awaited && s.scheduleEnd == scheduleCanceled:
		return // as if the cancellation had waited for the call
	case !own && !r.At.After(time.Now()):
		// Renewing an occurrence that is already due must not make it another one, with another MessageID.
		stored, err := a.client.findReminder(ctx, r.Name)
		if err != nil {
			a.replies.fail(err)
		} else if stored.At.UnixMilli() == r.At.UnixMilli() {
			serial = stored.Serial
		}
	}
	a.addReminder(r, serial)
}

// A scheduleEnd is how a schedule has ended while one of its calls was in progress, or zero.
type scheduleEnd uint8

const (
	scheduleCanceled scheduleEnd = iota + 1
	scheduleErased
)

// updateSchedules tells the scheduled calls in progress what c does to their schedules, so that they don't restore them.
func (t *requestTable) updateSchedules(c *changes) {
	if !c.erase && len(c.reminders) == 0 {
		return
	}
	for _, r := range t.byKey {
		running := r.reminder()
		if running == nil || !isScheduledCall(running.GetName()) {
			continue
		}
		if c.erase || r.scheduleEnd == scheduleErased {
			r.schedule, r.scheduleEnd = nil, scheduleErased
			continue
		}
		for _, set := range c.reminders {
			switch {
			case set.Name != running.GetName():
			case set.At.IsZero():
				r.schedule, r.scheduleEnd = nil, scheduleCanceled
			case set.occurrenceID() == running.GetId():
				r.schedule, r.scheduleEnd = &set, 0
			default:
				r.schedule, r.scheduleEnd = nil, 0
			}
		}
	}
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

// reminder returns the message of r if it is a reminder or a scheduled call, and otherwise nil.
func (r *request) reminder() *statepb.Reminder {
	if r.arrival != commit.Reminder {
		return nil
	}
	return r.ctx.Message().(*statepb.Reminder)
}

// completes returns the reminder that the given outcome of r completes, or nil.
func (r *request) completes(outcome commit.Outcome) *statepb.Reminder {
	if outcome == commit.Done || outcome == commit.Drop {
		return r.reminder()
	}
	return nil
}

// recordOccurrence adds to c that an occurrence of a scheduled call is done, so that it is not repeated after a crash.
// The schedule is nil if it has been canceled or replaced, or if done is an ordinary reminder.
func (w *workingCopy) recordOccurrence(c *changes, done *statepb.Reminder, schedule *Appointment) {
	if done == nil || c.erase {
		return
	}
	next, replaced := w.replacements[done.GetName()]
	switch {
	case replaced && next.At.UnixMilli() <= done.GetDueMs(): // the replacement begins with this occurrence
		next = next.next(time.Now())
	case replaced:
	case schedule == nil:
		return
	default:
		next = schedule.next(time.Now())
	}
	next.Serial = newSerial()                                 // the scheduler's own update then has no effect
	c.reminders = append([]Appointment{next}, c.reminders...) // the handler's own change counts
}

// replaceLater takes the reminders with which the *actor.Started handler has replaced due ones. A scheduled
// call waits until the due occurrence is done, and any other reminder until the next save.
func (w *workingCopy) replaceLater(deferred []Appointment) {
	for _, r := range deferred {
		if !isScheduledCall(r.Name) {
			w.setReminder(r)
			continue
		}
		if w.replacements == nil {
			w.replacements = make(map[string]Appointment)
		}
		w.replacements[r.Name] = r
	}
}

// dropReplacement removes the replacement with the given name, if there is one.
func (w *workingCopy) dropReplacement(name string) {
	if _, ok := w.replacements[name]; ok {
		w.replacements = maps.Clone(w.replacements)
		delete(w.replacements, name)
	}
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
