package state

import (
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// Without ContinueSchedules, the reminder of a schedule calls the method directly, and setting a schedule again starts a new
// one. This file makes each of those calls take effect once. With the option, a planner does all of that instead.

// restartSchedule sets the reminder of a scheduled call.
func (a *activation) restartSchedule(r Appointment) {
	s := a.steps.current()
	own := s != nil && s.reminder().GetName() == r.Name // the call is renewing its own schedule
	if own && s.awaited && s.scheduleCanceled() {
		return // as if the cancellation had waited for the call
	}
	a.state.setReminder(booking{Appointment: r})
}

// scheduleCanceled reports whether r is a scheduled call whose schedule has been canceled since it began.
func (r *request) scheduleCanceled() bool {
	return r.schedule != nil && r.schedule.Serial == 0 // a single call that is done keeps its serial
}

// updateSchedules tells the scheduled calls in progress what c does to their schedules, so that they don't restore them.
func (t *requestTable) updateSchedules(c *changes) {
	if !c.erase && len(c.reminders) == 0 {
		return
	}
	for _, r := range t.byKey {
		if r.occurrence == nil {
			continue
		}
		if c.erase || r.scheduleErased {
			r.schedule, r.scheduleErased = nil, true
		} else if set, ok := c.reminder(r.occurrence.Name); ok {
			r.schedule = &set
		}
	}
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

// recordOccurrence adds to c that r is done, if it is a scheduled call, so that it is not repeated after a crash.
func (w *workingCopy) recordOccurrence(c *changes, r *request) {
	if r.occurrence == nil || r.scheduleErased {
		return
	}
	o, now := *r.occurrence, time.Now()
	schedule, changed := c.reminder(o.Name)
	switch replacement, replaced := w.replacements[o.Name]; {
	case changed:
	case c.erase:
		return
	case replaced:
		schedule, now = replacement, o.At // o stands for none of the replacement's later times
	case r.schedule.occurrenceID() != o.occurrenceID():
		return // another step has replaced the schedule
	default:
		schedule = *r.schedule
	}
	if schedule.occurrenceID() == o.occurrenceID() {
		o.At = laterOf(o.lastBy(now), schedule.lastBy(now))
		if schedule.Appointment = schedule.next(o.At); schedule.Every > 0 {
			schedule.Serial = newSerial() // the scheduler's own update then has no effect
		}
	}
	c.reminders = append(slices.Clip(c.reminders), schedule)
}

// replaceLater takes the reminders with which the *actor.Started handler has replaced due ones. A scheduled
// call waits until the due occurrence is done, and any other reminder until the next save.
func (w *workingCopy) replaceLater(deferred []booking) {
	for _, r := range deferred {
		if !isScheduledCall(r.Name) {
			w.setReminder(r)
			continue
		}
		if w.replacements == nil {
			w.replacements = make(map[string]booking)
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
