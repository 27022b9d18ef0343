package storeadmin

import (
	"context"
	"errors"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file drops posted calls for an operator. A schedule runs one call at a time, and its reminder is postponed while that call
// is stored. Dropping such a call therefore also makes the reminder due again.

// maxSearched limits the rows that are read to find the schedule of a dropped call. Its scheduler notices the drop later anyway.
const maxSearched = 10_000

// DropAll implements inspect.Tables. In a store that cannot be searched, it drops only parked messages.
func (d Database) DropAll(ctx context.Context, ids []string, scope inspect.Scope) (n int, err error) {
	if len(ids) == 0 {
		return 0, nil
	}
	owners, err := d.scheduleOwners(ctx, ids)
	if err != nil {
		return 0, err
	}
	n, err = d.Tables.DropAll(ctx, ids, scope)
	_ = d.wakeSchedules(ctx, owners) // the calls are gone even if this fails, and the schedulers notice that later
	return n, err
}

// scheduleOwners returns the grains whose schedules have posted any of the given messages.
func (d Database) scheduleOwners(ctx context.Context, ids []string) (owners []cluster.Identity, err error) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !callstatus.MayBeScheduled(id) })
	if len(ids) == 0 {
		return nil, nil
	}

	if _, isCustom := d.Tables.(customTables); isCustom {
		parked, err := d.store.Parked(ctx, maxSearched)
		for _, m := range parked {
			if slices.Contains(ids, m.ID) {
				owners = append(owners, m.To)
			}
		}
		return owners, err
	}

	for _, id := range ids {
		found, err := d.Tables.Messages(ctx, inspect.Query{ID: id, Limit: 1})
		if err != nil {
			return nil, err
		}
		for _, e := range found {
			owners = append(owners, cluster.Identity(e.To))
		}
	}
	return owners, nil
}

// wakeSchedules makes the schedulers look at the waiting schedules of the given grains now.
func (d Database) wakeSchedules(ctx context.Context, owners []cluster.Identity) error {
	var all []driver.Reminder
	for _, id := range owners {
		found, err := d.postponedReminders(ctx, id)
		if err != nil {
			return err
		}
		all = append(all, found...)
	}
	return reminder.WakeSchedules(ctx, d.store, all)
}

// postponedReminders returns reminders of id, including those whose next attempt has been put off.
func (d Database) postponedReminders(ctx context.Context, id cluster.Identity) (found []driver.Reminder, err error) {
	rows, err := d.Tables.RemindersOf(ctx, inspect.Identity(id), maxSearched)
	if errors.Is(err, inspect.ErrUnsupported) {
		return reminder.Search(ctx, d.store, id)
	}
	for _, row := range rows {
		r := reminder.New(id, row.Name, row.Due, row.Every)
		r.Serial = row.Serial
		r.Wake = row.Wake
		found = append(found, r)
	}
	return found, err
}
