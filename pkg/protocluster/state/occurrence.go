package state

import (
	"context"
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// This file makes each occurrence of a schedule take effect once, whatever happens to the schedule meanwhile.

// schedule sets the reminder of a scheduled call. Renewing a schedule must neither repeat
// an occurrence that is done, nor give one that has begun another MessageID.
func (a *activation) schedule(ctx context.Context, r Reminder) {
	s := a.steps.current()
	own := s != nil && s.reminder().GetName() == r.Name // the call is renewing its own schedule
	if own && s.awaited && s.scheduleEnd == scheduleCanceled {
		return // as if the cancellation had waited for the call
	}
	onceLater := r.Every == 0 && r.At.After(time.Now())
	if onceLater || a.state.draft.erase {
		a.addReminder(r, firstSerial())
		return
	}
	current, err := a.currentOccurrence(ctx, r)
	if err != nil {
		a.replies.fail(err)
	}
	completing := own && current.occurrenceID() == s.reminder().GetId() // false if the schedule is already renewed
	var serial uint64
	r.At, serial = r.renew(current, completing, time.Now())
	a.addReminder(r, serial)
}

// renew returns the time and the serial with which r replaces current. If completing is set, the call that sets r is
// the occurrence current.
func (r Reminder) renew(current Appointment, completing bool, now time.Time) (time.Time, uint64) {
	due := completing || !current.At.After(now)
	switch {
	case due && r.inStep(current) && r.At.UnixMilli() > current.At.UnixMilli(): // the same series, from a later time
		return r.At, newSerial()
	case !r.includes(current): // another series
	case !completing:
		return current.At, current.Serial
	case r.Every >= time.Second: // a single call that renews itself asks to run again
		return Appointment{At: current.At, Every: r.Every}.next(now).At, newSerial()
	}
	return r.At, firstSerial()
}

// currentOccurrence returns the occurrence that r would replace, or one with a zero At.
func (a *activation) currentOccurrence(ctx context.Context, r Reminder) (Appointment, error) {
	latest, err := a.latestReminder(ctx, r.Name)
	if running, ok := a.replies.runningOccurrence(r); ok && !r.includes(latest) {
		return running, err
	}
	return latest, err
}

// latestReminder returns the reminder with the given name as it was last set, whether or not that is saved.
func (a *activation) latestReminder(ctx context.Context, name string) (Appointment, error) {
	if drafted, ok := a.state.draft.reminder(name); ok {
		return drafted, nil
	}
	if waiting, ok := a.batch.reminder(name); ok {
		return waiting, nil
	}
	return a.client.findReminder(ctx, name)
}

// A schedule's serial is a multiple of firstSerials until an occurrence is done, and odd after that. The store has no
// other record of whether the series has begun. An earlier release's serial is almost never such a multiple.
const firstSerials = 1 << 20

func firstSerial() uint64 { return newSerial() &^ (firstSerials - 1) }

// begun reports whether an occurrence of r's series may be done. If so, the next is at most one interval away.
func (r Appointment) begun() bool {
	const clockSkew = 10 * time.Second
	return r.Serial%firstSerials != 0 && time.Until(r.At)-clockSkew <= r.Every
}

// inStep reports whether r and stored repeat at the same times, apart from when they begin.
func (r Reminder) inStep(stored Appointment) bool {
	every := r.Every.Milliseconds()
	return every > 0 && every == stored.Every.Milliseconds() && (stored.At.UnixMilli()-r.At.UnixMilli())%every == 0
}

// includes reports whether the next occurrence of stored is the first of r, or a later one to which the same series
// has advanced.
func (r Reminder) includes(stored Appointment) bool {
	offset := stored.At.UnixMilli() - r.At.UnixMilli()
	return offset == 0 || offset > 0 && r.inStep(stored) && stored.begun()
}

// runningOccurrence returns an occurrence of schedule whose call is in progress, even if it is no longer stored.
func (rp *replier) runningOccurrence(schedule Reminder) (occurrence Appointment, ok bool) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, r := range rp.requests.byKey {
		if r.occurrence == nil || r.scheduleEnd == scheduleErased {
			continue
		}
		if r.occurrence.Name == schedule.Name && schedule.includes(*r.occurrence) {
			return *r.occurrence, true
		}
	}
	return Appointment{}, false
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
		for _, set := range c.reminders {
			switch {
			case set.Name != r.occurrence.Name:
			case set.At.IsZero():
				r.schedule, r.scheduleEnd = nil, scheduleCanceled
			case set.occurrenceID() == r.occurrence.occurrenceID():
				r.schedule, r.scheduleEnd = &set, 0
			default:
				r.schedule, r.scheduleEnd = nil, 0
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
