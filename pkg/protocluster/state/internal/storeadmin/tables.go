package storeadmin

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// An inspectable is a store whose tables can be searched. Only the library's own stores are.
type inspectable interface {
	// Inspect returns nil if store is another value, such as a wrapper that has inherited this method. A wrapper that is its own
	// Base changes identities or payloads, so the tables would not show what it stores.
	Inspect(key hooks.Key, store any) inspect.Tables
}

// tablesOf returns the tables of store, which may be nil.
func tablesOf(store driver.Store) inspect.Tables {
	if storeclient.IsNil(store) { // its kind is refused
		return customTables{}
	}
	base := store.Base()
	if s, ok := base.(inspectable); ok {
		if t := s.Inspect(hooks.Key{}, base); t != nil {
			return t
		}
	}
	return customTables{store}
}

// customTables stands for the tables of a store that is not one of the library's. It can't search, and changes only parked messages.
type customTables struct{ store driver.Store }

func (t customTables) RetryAll(ctx context.Context, ids []string, _ inspect.Scope) (int, error) {
	return applyToEach(ctx, ids, t.store.RetryParked)
}

func (t customTables) DropAll(ctx context.Context, ids []string, _ inspect.Scope) (int, error) {
	return applyToEach(ctx, ids, t.store.DropParked)
}

// applyToEach applies change to each message, and returns the number that it has found.
func applyToEach(ctx context.Context, ids []string, change func(context.Context, string) (bool, error)) (n int, err error) {
	for _, id := range ids {
		if found, err := change(ctx, id); err != nil {
			return n, err
		} else if found {
			n++
		}
	}
	return n, nil
}

func (customTables) Schedules(context.Context, inspect.Identity, int) ([]inspect.Schedule, error) {
	return nil, nil
}

func (customTables) Messages(context.Context, inspect.Query) ([]inspect.Entry, error) {
	return nil, inspect.ErrUnsupported
}

func (customTables) Payload(context.Context, string) ([]byte, error) {
	return nil, inspect.ErrUnsupported
}

func (customTables) Rows(context.Context, string, string, string, int) ([]inspect.Row, error) {
	return nil, inspect.ErrUnsupported
}

func (customTables) RemindersOf(context.Context, inspect.Identity, int) ([]inspect.Reminder, error) {
	return nil, inspect.ErrUnsupported
}

func (customTables) Kinds(context.Context, inspect.Table) ([]string, error) {
	return nil, inspect.ErrUnsupported
}

func (customTables) UnbuiltIndexes(context.Context) ([]inspect.Index, error) {
	return nil, inspect.ErrUnsupported
}

func (customTables) Existing(context.Context, []string) ([]string, error) {
	return nil, inspect.ErrUnsupported
}

func (customTables) DropTo(context.Context, string, int) (int, error) {
	return 0, inspect.ErrUnsupported
}

func (customTables) Holds(context.Context, []string) ([]inspect.Hold, error) {
	return nil, inspect.ErrUnsupported
}
