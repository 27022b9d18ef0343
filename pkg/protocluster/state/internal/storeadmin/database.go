// Package storeadmin is how the dashboard and the admin commands read and change a store. It shows identities, reminders and
// posted calls, retries or drops calls, and sets pauses. It implements the interfaces of package inspect, and never activates
// an identity.
//
// tables.go selects the queries for a store: the library's own stores have them in their inspect.go, and any other gets the few that
// package driver allows. browse.go completes their results. drop.go drops calls, and wakes the schedules that wait for them.
package storeadmin

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// A Database gives operators access to a store.
type Database struct {
	inspect.Tables

	store driver.Store
}

var _ inspect.Database = Database{}

// New returns the Database of store.
func New(store driver.Store) Database { return Database{tablesOf(store), store} }

// Store returns the store.
func (d Database) Store() driver.Store { return d.store }

// Reminders implements inspect.Database.
func (d Database) Reminders(ctx context.Context, limit int) (all []inspect.Reminder, err error) {
	earliest, err := reminder.Earliest(ctx, d.store, limit)
	for _, r := range earliest[:min(len(earliest), limit)] {
		call, _ := grains.ParseScheduledCall(r.Name)
		all = append(all, inspect.Reminder{Actor: r.ID.String(), Name: reminder.Label(r.Name), Due: r.At, Every: r.Every,
			Method: call.Method, Key: r.Name, Serial: r.Serial})
	}
	return all, err
}

// Parked implements inspect.Database.
func (d Database) Parked(ctx context.Context, limit int) (all []inspect.Entry, err error) {
	parked, err := d.store.Parked(ctx, limit)
	for i, m := range parked {
		e := inspect.Entry{ID: m.ID, Position: int64(i + 1), From: inspect.Identity(m.From), To: inspect.Identity(m.To),
			Method: m.Method, Type: m.Payload.Type, Due: m.Due, Attempts: m.Attempts, Error: m.Error}
		e.Decode(inspect.Hold{})
		all = append(all, e)
	}
	return all, err
}

// Pauses implements inspect.Database.
func (d Database) Pauses(ctx context.Context) (inspect.Pauses, error) {
	return outbox.ReadPauses(ctx, d.store)
}

// QueueFronts implements inspect.Database. It returns the IDs of the first calls that wait for each method's limit or pause.
func (d Database) QueueFronts(ctx context.Context, kind string) (map[string][]string, error) {
	const maxPerMethod = 500
	ids := make(map[string][]string)
	methods, err := d.store.QueuedMethods(ctx, kind)
	for _, method := range methods {
		holds, err := d.store.Queue(ctx, driver.QueueQuery{Kind: kind, Method: method, Limit: maxPerMethod})
		if err != nil {
			return nil, err
		}
		for i := range holds {
			ids[method] = append(ids[method], holds[i].ID)
		}
	}
	return ids, err
}

// SetPause implements inspect.Database.
func (d Database) SetPause(ctx context.Context, p inspect.Pause) error {
	return d.store.SetPause(ctx, driver.Pause(p))
}
