package state

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// database gives operators access to a store. It implements inspect.Database.
type database struct{ store Store }

// Reminders implements inspect.Database.
func (d database) Reminders(ctx context.Context, limit int) ([]inspect.Reminder, error) {
	var all []inspect.Reminder
	for slot := range slots {
		due, err := d.store.Due(ctx, slot, endOfTime(), limit)
		if err != nil {
			return nil, err
		}
		for _, r := range due {
			call, _ := grains.ParseScheduledCall(r.Name)
			all = append(all, inspect.Reminder{Actor: r.ID.String(), Name: label(r.Name), Due: r.At, Every: r.Every, Method: call.Method,
				Key: r.Name, Serial: r.Serial})
		}
	}
	slices.SortStableFunc(all, func(a, b inspect.Reminder) int { return a.Due.Compare(b.Due) })
	return all[:min(len(all), limit)], nil
}

// outbox returns the store's outbox, or nil if it has none.
func (d database) outbox() EffectStore {
	if e := effectsOf(d.store); e.noOutbox == nil {
		return e
	}
	return nil
}

// Parked implements inspect.Database.
func (d database) Parked(ctx context.Context, limit int) (all []inspect.Message, err error) {
	var parked []Message
	if outbox := d.outbox(); outbox != nil {
		parked, err = outbox.Parked(ctx, limit)
	}
	for _, m := range parked {
		all = append(all, inspect.Message{ID: m.ID, From: m.From.String(), To: m.To.String(), Type: m.Payload.Type, Posted: m.Due,
			Method: m.Method, Attempts: m.Attempts, Error: m.Error, Unfinished: m.isMark()})
	}
	return all, err
}

// Retry implements inspect.Database.
func (d database) Retry(ctx context.Context, id string) (bool, error) {
	if outbox := d.outbox(); outbox != nil {
		return outbox.RetryParked(ctx, id)
	}
	return false, nil
}

// Drop implements inspect.Database.
func (d database) Drop(ctx context.Context, id string) (bool, error) {
	if outbox := d.outbox(); outbox != nil {
		return outbox.DropParked(ctx, id)
	}
	return false, nil
}
