package persistence

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file reads the two rows in which a schedule is stored: a reminder, which holds its next time, and a record, which holds its
// calendar and the ID and time of its latest call. Unsaved changes, of the running handler or of the batch, override the stored rows.

// addReminders adds the given rows to c.
func (i *activationInfo) addReminders(c *driver.Change, all []reminder.Rows) {
	for _, rows := range all {
		c.Appointments = append(c.Appointments, rows.Reminder)
		if rows.Record != nil {
			c.Schedules = append(c.Schedules, *rows.Record)
		}
	}
}

// unsavedRows returns the last change to a schedule that c or the waiting steps make, if there is one.
func (a *activation) unsavedRows(c *changes, name string) (rows reminder.Rows, ok bool) {
	if rows, ok := c.reminders.Last(name); ok || c.erase {
		return rows, ok
	}
	return a.batch.lastReminderChange(name)
}

// loadScheduleWith returns a schedule as it will be once c is saved. Its record is not nil.
func (a *activation) loadScheduleWith(ctx context.Context, c *changes, name string) (rows reminder.Rows, err error) {
	rows, changed := a.unsavedRows(c, name)
	switch {
	case rows.Record != nil: // the unsaved change has both rows
	case c.erase:
		rows.Name = name
		rows.Record = &driver.Schedule{Name: name}
	default:
		unsaved := rows.Reminder
		rows, err = a.findRows(a.withReadAhead(ctx), name)
		if changed {
			rows.Reminder = unsaved
		}
	}

	if runningCall := a.runner.currentStep().callOfSchedule(name); runningCall != nil {
		rows.RunningCallAt = runningCall.Due
	} else if !c.erase { // an erasure deletes the calls of other steps
		rows.RunningCallAt = a.inbox.Running(name)
	}
	return rows, err
}

// scheduleReads holds what the store has read ahead for a step that looks up many schedules.
type scheduleReads struct {
	hint    prefetch.Schedules
	version uint64 // of the stored record; any save makes the hint out of date
}

// withReadAhead returns the context for looking up a stored schedule.
func (a *activation) withReadAhead(ctx context.Context) context.Context {
	s := a.runner.currentStep()
	if s == nil {
		return ctx
	}
	if version := a.batch.savedVersion(); s.scheduleReads == nil || s.scheduleReads.version != version {
		s.scheduleReads = &scheduleReads{version: version}
	}
	return prefetch.WithSchedules(ctx, &s.scheduleReads.hint)
}

// savedVersion returns the version of the stored record, which the timer may advance while a handler runs.
func (b *batch) savedVersion() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaitTimer()
	return b.saver.version
}

// findRows returns the stored schedule with the given name. Its record is not nil.
func (i *activationInfo) findRows(ctx context.Context, name string) (rows reminder.Rows, err error) {
	var record driver.Schedule
	err = i.client.Read(ctx, func(ctx context.Context) (err error) {
		rows.Reminder, record, err = i.client.Store.FindSchedule(ctx, i.client.ID(), name)
		return err
	})
	rows.Name = name
	record.Name = name
	rows.Record = &record
	return rows, err
}

// Releases up to v0.16.0 could store the record of a repeating schedule as a driver.Reply. The data of this legacy record
// is the latest call's time and the last occurrence that it covered, in Unix ms.
const legacyRecordFormat = "%d %d"

// legacyRecordKey returns the key of a schedule's legacy record. It cannot collide with an idempotency key, which never has the byte 0xff.
func legacyRecordKey(name string) string { return digest.Of([]byte("\xff" + name)) }

// mergeLegacyRecord completes the record in rows from the schedule's legacy record, if one is stored.
func (a *activation) mergeLegacyRecord(ctx context.Context, rows *reminder.Rows) error {
	stored, err := a.deduplicator.storedReplies.FindStored(ctx, legacyRecordKey(rows.Name))
	var lastCall, lastCovered int64
	if _, parseErr := fmt.Sscanf(string(stored.Payload.Data), legacyRecordFormat, &lastCall, &lastCovered); parseErr == nil {
		record := *rows.Record
		record.Repeated = true
		record.Last = time.UnixMilli(max(lastCovered, record.Last.UnixMilli()))
		rows.Record = &record
	}
	return err
}
