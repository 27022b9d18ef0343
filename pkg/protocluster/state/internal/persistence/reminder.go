package persistence

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file sets and cancels reminders. A reminder is a timer that is stored as a row, so it fires even if its grain is not active. Setting
// one is a pending change, which is saved or undone with the step. reminder_due.go handles a reminder when it fires.
//
// Many grains set their reminders in the *actor.Started handler, which runs at every activation. If that always replaced the stored
// reminder, a grain that is activated often would keep postponing it. setReminder and deferDueReminders prevent that.

// Remind sets the reminder with the given name. It first fires at the time at, or now if that is zero, and then at the interval every,
// unless that is zero. If eachMissed is set, every occurrence that has been missed is delivered. Remind implements state.Remind.
func Remind(ctx context.Context, name string, at time.Time, every time.Duration, eachMissed bool) {
	a := lockPendingChanges(ctx, "Remind")
	if a == nil { // ctx belongs to no running handler, which has been reported
		return
	}
	defer a.pendingMu.Unlock()

	if reminder.IsSchedule(name) { // a schedule (schedule.go) is stored as a reminder with a special name
		a.runner.invalidateStep(fmt.Errorf("the reminder name %.50q is reserved for scheduled calls; put your own prefix before it", name))
		return
	}
	if err := reminder.Validate(name, at, every); err != nil {
		a.runner.invalidateStep(err)
		return
	}

	row := a.newReminder(name, a.orNow(a.storedTime(at)), every.Truncate(time.Millisecond))
	row.Each = eachMissed
	a.setReminder(ctx, row)
}

// Forget cancels the reminder with the given name. It implements state.Forget.
func Forget(ctx context.Context, name string) {
	if a := lockPendingChanges(ctx, "Forget"); a != nil {
		defer a.pendingMu.Unlock()
		if !reminder.IsSchedule(name) { // only Unschedule may cancel the reminder of a schedule
			a.workingCopy.setReminder(a.newReminder(name, time.Time{}, 0))
		}
	}
}

// newReminder returns the row of a reminder that is about to be saved, and makes sure that a scheduler is running for it. If at is zero,
// saving the row cancels the reminder with that name.
func (i *activationInfo) newReminder(name string, at time.Time, every time.Duration) driver.Reminder {
	if !at.IsZero() {
		i.warnIfNotServed() // warns if nothing on this member delivers reminders
		i.schedulers.Wake(&i.client)
	}
	return reminder.New(i.client.ID(), name, at, every)
}

// setReminder adds row to the pending changes. If the *actor.Started handler sets a repeating reminder, and one with the same name and
// interval is stored, the stored one keeps its times instead.
func (a *activation) setReminder(ctx context.Context, row driver.Reminder) {
	step, pending := a.runner.currentStep(), &a.workingCopy.pending
	repeatsFromStart := step.starting() && row.Every != 0
	if !repeatsFromStart || !a.mayHaveStoredReminders() {
		a.workingCopy.setReminder(row)
		return
	}

	stored, err := reminder.Find(step.readContext(ctx), &a.client, row.Name)
	_, hasUnsavedChange := a.unsavedRows(pending, row.Name)
	switch {
	case err != nil:
		a.replier.failAndStop(err)
	case hasUnsavedChange: // the handler has already replaced or canceled the stored reminder
		a.workingCopy.setReminder(row)
	case stored.Every != row.Every: // no reminder with this interval is stored
		a.workingCopy.setReminder(row)
	case stored.Each != row.Each: // only the treatment of missed occurrences changes
		stored.Each = row.Each
		a.workingCopy.setReminder(stored)
	default: // the stored reminder continues unchanged
	}
}

// deferDueReminders is called after the *actor.Started handler. It removes from the pending changes, and returns, each reminder that would
// replace a stored one that is due. The stored reminder may be what has activated the grain. If the handler replaced it on every
// activation, it would never fire. The caller adds the deferred reminders to the next save instead.
func (a *activation) deferDueReminders(ctx context.Context) (deferred []driver.Reminder, err error) {
	if !a.mayHaveStoredReminders() {
		return nil, nil
	}

	pending := &a.workingCopy.pending
	kept := slices.DeleteFunc(lastOfEach(pending.reminders.All, reminderName), func(rows reminder.Rows) (isDeferred bool) {
		switch {
		case err != nil: // an earlier lookup has failed
			return false
		case rows.At.IsZero(): // the change is a cancellation, which takes effect at once
			return false
		case reminder.IsSchedule(rows.Name) && !a.savesManually: // schedules.setOnStart has protected the schedule's due time
			return false
		}

		// A scheduler reads ahead, so it may already be sending a reminder that is almost due.
		var stored driver.Reminder
		stored, err = reminder.Find(ctx, &a.client, rows.Name)
		isDue := !stored.At.IsZero() && stored.At.Sub(a.client.Now()) < reminder.Lookahead

		// A new reminder has a new serial number. A row with the stored number is the same reminder, which setReminder has let continue.
		replacesDue := isDue && stored.Serial != rows.Serial
		if replacesDue {
			deferred = append(deferred, rows.Reminder)
		}
		return replacesDue
	})
	pending.reminders = reminder.Changes{All: kept}
	return deferred, err
}

// mayHaveStoredReminders reports whether the store may have reminders of the grain that the running step has not erased.
func (a *activation) mayHaveStoredReminders() bool {
	return !a.saver.neverSaved() && !a.workingCopy.pending.erase
}

// storedTime returns the form in which to store a time that a handler has named. It has the store's precision. If it was computed from
// time.Now, it is also converted to the clock by which the member judges stored times.
func (a *activation) storedTime(at time.Time) time.Time {
	return inspect.Of(a.client.Node()).Adjust(at).Truncate(time.Millisecond)
}

// orNow returns at, or the present if at is zero.
func (a *activation) orNow(at time.Time) time.Time {
	if at.IsZero() {
		return a.client.Now().Truncate(time.Millisecond)
	}
	return at
}
