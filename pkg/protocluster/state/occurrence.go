package state

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file makes each occurrence of a schedule take effect once, even if the schedule is replaced meanwhile.

// An occurrence is a scheduled call in progress.
type occurrence struct {
	Appointment // as it was stored when the call began

	// The call stands for every due time up to through, since they were overdue together. Invariant: it is not before At.
	through time.Time
}

// schedule sets the reminder of a scheduled call. Replacing a schedule must neither repeat
// an occurrence that is done, nor give one that it keeps another MessageID.
func (a *activation) schedule(ctx context.Context, r Reminder) {
	s := a.steps.current()
	own := s != nil && s.reminder().GetName() == r.Name // the call is renewing its own schedule
	if own && s.awaited && s.scheduleEnd == scheduleCanceled {
		return // as if the cancellation had waited for the call
	}
	b, ok := a.book(r)
	if !ok {
		return
	}
	if own && s.occurrence != nil {
		s.occurrence.through = s.occurrence.At // so that it can catch up on missed times
	}
	if a.state.draft.erase {
		a.state.setReminder(b)
		return
	}
	var old booking
	if onceLater := b.Every == 0 && b.At.After(time.Now()); !onceLater { // setting a timeout costs no read
		var err error
		if old, err = a.latestBooking(ctx, r.Name); err != nil {
			a.replies.fail(err)
		}
	}
	if b.Every > 0 {
		b = b.after(old.done)
	}
	if begun, ok := a.begunOccurrence(b.Appointment, old.Appointment); ok {
		if runsAgain := b.Every == 0 && own && begun.occurrenceID() == s.reminder().GetId(); !runsAgain {
			b.At, b.Wake, b.Serial = begun.At, begun.At, begun.Serial
		}
	}
	a.state.setReminder(b)
}

// latestBooking returns the schedule with the given name as it was last set, whether or not that is saved.
func (a *activation) latestBooking(ctx context.Context, name string) (booking, error) {
	if drafted, ok := a.state.draft.reminder(name); ok {
		return drafted, nil
	}
	if waiting, ok := a.batch.reminder(name); ok {
		return waiting, nil
	}
	return a.client.findBooking(ctx, name)
}

// begunOccurrence returns an occurrence that may have begun, and whose time is one of those of schedule, which replaces old.
// It stands for any earlier ones, since they are overdue together.
func (a *activation) begunOccurrence(schedule, old Appointment) (Appointment, bool) {
	due := !old.At.After(time.Now())
	if old.At.Equal(schedule.At) || due && schedule.includes(old.At) {
		return old, true
	}
	running := a.replies.runningOccurrence(schedule.Name)
	return running.Appointment, schedule.includes(running.At)
}

// covered reports whether a call in progress stands for the next occurrence of schedule, which must then wait for its outcome.
func (rp *replier) covered(schedule Appointment) bool {
	return schedule.Every > 0 && !schedule.At.After(rp.runningOccurrence(schedule.Name).through)
}

// runningOccurrence returns the latest occurrence with the given name whose call is in progress, even if it is no longer
// stored, or else the zero occurrence.
func (rp *replier) runningOccurrence(name string) (latest occurrence) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, r := range rp.requests.byKey {
		if r.occurrence == nil || r.scheduleEnd == scheduleErased {
			continue
		}
		if r.occurrence.Name == name && r.occurrence.At.After(latest.At) {
			latest = *r.occurrence
		}
	}
	return latest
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
		if r.occurrence == nil {
			continue
		}
		if c.erase || r.scheduleEnd == scheduleErased {
			r.schedule, r.scheduleEnd = nil, scheduleErased
			continue
		}
		if set, ok := c.reminder(r.occurrence.Name); ok {
			r.schedule, r.scheduleEnd = &set, 0
			if canceled := set.Serial == 0; canceled { // a single call that is done keeps its serial
				r.scheduleEnd = scheduleCanceled
			}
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
	if r.occurrence == nil || r.scheduleEnd == scheduleErased {
		return
	}
	schedule, ok := c.reminder(r.occurrence.Name)
	if !ok && c.erase {
		return
	}
	if !ok {
		schedule, ok = w.replacements[r.occurrence.Name]
	}
	if !ok {
		schedule = *r.schedule
	}
	c.reminders = append(slices.Clip(c.reminders), schedule.without(*r.occurrence, time.Now()))
}

// without returns what is left of b once the occurrence o is done. Since o began, b may have replaced its schedule.
func (b booking) without(o occurrence, now time.Time) booking {
	switch {
	case b.Every == 0:
		if b.occurrenceID() == o.occurrenceID() {
			b.At = time.Time{}
		}
		return b
	case b.At.After(laterOf(o.through, now)): // postponed
		return b.after(o.lastBy(now))
	case b.At.After(o.through): // due already, but not as part of o
		return b.after(o.lastBy(b.At.Add(-time.Millisecond)))
	}
	b.Serial = newSerial() // the scheduler's own update then has no effect
	return b.after(laterOf(o.lastBy(now), b.lastBy(now)))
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
