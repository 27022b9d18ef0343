//go:build integration

package integration_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

// stateStore is a state.Store that the caller must close.
type stateStore interface {
	state.Store
	Provider(ctx context.Context) (cluster.ViewStore, error)
	Close() error
}

// openStateStore opens a store, given a PostgreSQL connection string or the path of a
// SQLite file.
func openStateStore(ctx context.Context, where string) (stateStore, error) {
	if strings.Contains(where, "dbname=") {
		return postgres.Open(ctx, where)
	}
	return sqlite.Open(ctx, where)
}

// awaitStateStore retries openStateStore, because a member may start while the database
// is down.
func awaitStateStore(ctx context.Context, where string) (stateStore, error) {
	for {
		store, err := openStateStore(ctx, where)
		if err == nil || !background.Sleep(ctx, 100*time.Millisecond) {
			return store, err
		}
	}
}

// enter asks a book or journal to append a number. It is also the journal's event type.
type enter struct {
	Number int64
	Remind bool // also schedule a reminder for the number
}

// entered is the reply to enter. Place is the number's index in the book.
type entered struct{ Place int }

// book is the persistent state of an identity.
type book struct {
	Numbers  []int64
	Reminded []int64 `json:",omitempty"`
}

// These kinds persist a book, as state and as events respectively.
const (
	bookKind    = "book"
	journalKind = "journal"
)

func bookKinds(store state.Store) []cluster.Kind {
	books := cluster.NewKind(bookKind, actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *enter:
			b := state.Of[book](ctx)
			b.Numbers = append(b.Numbers, m.Number)
			if m.Remind {
				state.Remind(ctx, state.Reminder{Name: fmt.Sprint(m.Number)})
			}
			ctx.Respond(&entered{len(b.Numbers) - 1})
		case *state.Reminder:
			var number int64
			_, err := fmt.Sscan(m.Name, &number)
			if b := state.Of[book](ctx); err == nil && !slices.Contains(b.Reminded, number) {
				b.Reminded = append(b.Reminded, number)
			}
		}
	}), state.Keep(store, state.Type[book]{}), state.SafeToRepeat())
	journals := cluster.NewKind(journalKind, actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*enter); ok {
			state.Raise(ctx, &enter{Number: m.Number})
			ctx.Respond(&entered{len(state.Of[book](ctx).Numbers) - 1})
		}
	}), state.KeepJournal(store, state.Journal[book, enter]{
		Apply: func(b *book, e *enter) { b.Numbers = append(b.Numbers, e.Number) },
		Every: 10,
	}), state.SafeToRepeat())
	return []cluster.Kind{books, journals, loans(store), state.Reminders(store)}
}

// readStored decodes an identity's stored state into value and returns the events that
// follow it.
func readStored[T any](t testing.TB, store state.Store, id cluster.Identity, value *T) []state.Event {
	t.Helper()
	r, err := store.Load(t.Context(), id, actor.Token{})
	require.NoError(t, err)
	if r.State.JSON != nil {
		require.NoError(t, json.Unmarshal(r.State.JSON, value))
	}
	events, err := store.Journal(t.Context(), id, r.Taken, 1<<20)
	require.NoError(t, err)
	return events
}

// readBook loads an identity's stored state and applies the events that follow it.
func readBook(t testing.TB, store state.Store, id cluster.Identity) (b book) {
	t.Helper()
	for _, e := range readStored(t, store, id, &b) {
		var one enter
		require.NoError(t, json.Unmarshal(e.JSON, &one))
		b.Numbers = append(b.Numbers, one.Number)
	}
	return b
}

// awaitReminders waits until the store has no pending reminders.
func awaitReminders(t testing.TB, store state.Store, deadline time.Time) {
	t.Helper()
	for slot := 0; slot < 32; {
		due, err := store.Due(t.Context(), slot, deadline.Add(time.Hour), 1)
		require.NoError(t, err)
		if len(due) == 0 {
			slot++
			continue
		}
		require.True(t, time.Now().Before(deadline), "reminder %v was not delivered", due)
		background.Sleep(t.Context(), 100*time.Millisecond)
	}
}
