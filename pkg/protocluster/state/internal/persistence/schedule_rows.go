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

// This file reads a schedule, which is stored in two rows (reminder.Rows). Its reminder holds its next time. Its record holds its calendar,
// and the ID and time of its latest call. An unsaved change has either both rows, or only the reminder.
//
// The store alone may be out of date. The newest version of the rows is in the first of these that has one: the changes of the running
// step, the steps that wait in the batch, and the store.

// loadScheduleWith returns the named schedule as it will be after two saves: that of the batch, and then that of unsaved, which holds the
// changes of the running step. The result's Record is not nil.
func (a *activation) loadScheduleWith(ctx context.Context, unsaved *changes, name string) (rows reminder.Rows, err error) {
	rows, hasUnsavedChange := a.unsavedRows(unsaved, name)
	switch {
	case rows.Record != nil: // the unsaved change has both rows
	case unsaved.erase: // the stored rows are about to be deleted
		rows.Name = name
		rows.Record = &driver.Schedule{Name: name}
	default: // the record comes from the store, and so does the reminder, unless that has an unsaved change
		unsavedReminder := rows.Reminder
		rows, err = a.findRows(a.withReadAhead(ctx), name)
		if hasUnsavedChange {
			rows.Reminder = unsavedReminder
		}
	}

	// Canceling a schedule removes its call from the record, although that call may still be running. Only the activation knows about such
	// a call. It is either the running step's own message, or one that the inbox lists as unfinished.
	if runningCall := a.runner.currentStep().callOfSchedule(name); runningCall != nil {
		rows.RunningCallAt = runningCall.Due
	} else if !unsaved.erase { // an erasure deletes the calls of other steps
		rows.RunningCallAt = a.inbox.Running(name)
	}
	return rows, err
}

// unsavedRows returns the last change to the named reminder or schedule in unsaved, or else in the batch, and whether there is one. If
// unsaved erases the grain, the batch's earlier changes don't count.
func (a *activation) unsavedRows(unsaved *changes, name string) (rows reminder.Rows, ok bool) {
	rows, ok = unsaved.reminders.Last(name)
	if ok || unsaved.erase {
		return rows, ok
	}
	return a.batch.lastReminderChange(name)
}

// findRows reads the named schedule from the store. Its record is not nil, even if nothing is stored.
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

// A scheduleReads spares a step that looks up many schedules a round trip for each. The store may read ahead, keep the result in hint, and
// answer the step's later lookups from there.
type scheduleReads struct {
	hint    prefetch.Schedules
	version uint64 // the identity's stored version when hint was created; any save makes the hint out of date
}

// withReadAhead returns the context for looking up a stored schedule, which carries the running step's hint.
func (a *activation) withReadAhead(ctx context.Context) context.Context {
	step := a.runner.currentStep()
	if step == nil {
		return ctx
	}

	version := a.batch.savedVersion()
	if step.scheduleReads == nil || step.scheduleReads.version != version {
		step.scheduleReads = &scheduleReads{version: version}
	}
	return prefetch.WithSchedules(ctx, &step.scheduleReads.hint)
}

// Releases up to v0.16.0 could store the record of a repeating schedule among the replies to idempotency keys. The data of such a legacy
// record is the latest call's time and the last occurrence that it covered, both in Unix milliseconds.
const legacyRecordFormat = "%d %d"

// mergeLegacyRecord looks for the schedule's legacy record. If one is stored, it updates the record in rows to show that the schedule has
// repeated, and which times have had their calls.
func (a *activation) mergeLegacyRecord(ctx context.Context, rows *reminder.Rows) error {
	key := digest.Of([]byte("\xff" + rows.Name)) // it cannot collide with an idempotency key, which never has the byte 0xff
	stored, err := a.deduplicator.storedReplies.FindStored(ctx, key)

	var lastCall, lastCovered int64
	_, parseErr := fmt.Sscanf(string(stored.Payload.Data), legacyRecordFormat, &lastCall, &lastCovered)
	if parseErr == nil { // otherwise there is no legacy record
		record := *rows.Record
		record.Repeated = true
		record.Last = time.UnixMilli(max(lastCovered, record.Last.UnixMilli()))
		rows.Record = &record
	}
	return err
}
