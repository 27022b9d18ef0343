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

// schedule sets the reminder of a scheduled call. Replacing a schedule must neither repeat
// an occurrence that is done, nor give one that it keeps another MessageID.
func (a *activation) schedule(ctx context.Context, r Reminder) {
	s := a.steps.current()
	own := s != nil && s.reminder().GetName() == r.Name // the call is renewing its own schedule
	if own && s.awaited && s.scheduleCanceled() {
		return // as if the cancellation had waited for the call
	}
	b, ok := a.book(r)
	if !ok {
		return
	}
	var old booking
	onceLater := b.Every == 0 && b.At.After(time.Now()) // setting a timeout costs no read
	if !onceLater && !a.state.draft.erase {
		var err error
		if old, err = a.latestBooking(ctx, r.Name); err != nil {
			a.replies.fail(err)
		}
	}
	running := a.replies.runningOccurrence(r.Name)
	if b.Every > 0 {
		if r.At.IsZero() { // "now" is a new time, even if the clock has not moved since the last call
			b.At = laterOf(b.At, laterOf(old.ran, running.At).Add(time.Millisecond))
		}
		b = b.continuing(old)
	}
	if begun, ok := b.keeps(old.Appointment, running); ok && !a.state.draft.erase {
		if runsAgain := b.Every == 0 && own && begun.occurrenceID() == s.reminder().GetId(); !runsAgain {
			b.At, b.Serial = begun.At, begun.Serial
		}
	}
	b.Wake = b.At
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

// keeps returns an occurrence that may have begun, and whose time is one of those of b, which replaces old. It stands for any
// earlier ones, since they are overdue together.
func (b booking) keeps(old, running Appointment) (Appointment, bool) {
	due := !old.At.After(time.Now())
	if old.At.Equal(b.At) || due && b.includes(old.At) {
		return old, true
	}
	return running, b.includes(running.At)
}

// covered reports whether a call in progress stands for the next occurrence of schedule, which must then wait for its outcome.
func (rp *replier) covered(schedule Appointment) bool {
	return schedule.Every > 0 && !schedule.At.After(rp.runningOccurrence(schedule.Name).At)
}

// runningOccurrence returns the latest occurrence with the given name whose call is in progress, even if it is no longer
// stored, or else the zero Appointment.
func (rp *replier) runningOccurrence(name string) (latest Appointment) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, r := range rp.requests.byKey {
		if r.occurrence == nil || r.scheduleErased {
			continue
		}
		if r.occurrence.Name == name && r.occurrence.At.After(latest.At) {
			latest = *r.occurrence
		}
	}
	return latest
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
		schedule = replacement
		if schedule.Every > 0 && !schedule.At.After(now) { // it has waited for o, so they were overdue together
			o.At = laterOf(o.At, schedule.At)
		}
	default:
		schedule = *r.schedule
	}
	c.reminders = append(slices.Clip(c.reminders), schedule.without(o, now))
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
