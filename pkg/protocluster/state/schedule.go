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
		a.addReminder(Reminder{Name: name, At: at, Every: every})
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

// completes returns the reminder that the given outcome of r completes, or nil.
func (r *request) completes(outcome commit.Outcome) *statepb.Reminder {
	done := outcome == commit.Done || outcome == commit.Drop
	if done && r.arrival == commit.Reminder {
		return r.ctx.Message().(*statepb.Reminder)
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
		next.Serial = newSerial() // the scheduler's own update then has no effect
	}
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
