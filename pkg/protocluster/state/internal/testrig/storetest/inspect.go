package storetest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// This file checks the queries with which operators' tools read and repair a store's tables. A message is parked if it has failed too
// often, and is behind another if that earlier message from the same sender blocks it. A hold records that a message waits in the
// queue of a concurrency limit.

func tablesOf(s driver.Store) inspect.Tables {
	return s.(interface {
		Inspect(key hooks.Key, store any) inspect.Tables
	}).Inspect(hooks.Key{}, s)
}

// TestInspect checks the inspector's queries on a few known rows, and then compares them with those of
// package memory on random ones. The store must be empty.
func TestInspect(t testing.TB, s driver.Store) {
	t.Helper()
	testKnownRows(t, s)
	testWaitingRows(t, s)
	testUnbuiltIndexes(t, s)

	const receivers = 12
	now := time.Now().Truncate(time.Second)
	random := soak.Rand(t)
	reference := memory.New()
	kind := inspect.Identity{Kind: "account"}
	queries := []inspect.Query{{}, {To: kind}, {From: kind}}
	for r := range receivers {
		change, failed := randomInbox(random, account(r), now)
		for _, store := range []driver.Store{s, reference} {
			must(t, store.Save(t.Context(), change))
			for _, m := range failed {
				must(t, store.Postpone(t.Context(), m))
			}
		}
		queries = append(queries, inspect.Query{To: inspect.Identity(account(r))})
		for _, m := range change.Posted[:min(1, len(change.Posted))] {
			queries = append(queries, inspect.Query{From: inspect.Identity(m.From)})
		}
	}

	// The pages must add up to the same messages, whatever their size.
	for _, q := range queries {
		if got, want := readAll(t, s, q, 7), readAll(t, reference, q, 1000); !slices.Equal(got, want) {
			t.Errorf("Messages(%+v) = %q, want %q", q, got, want)
		}
	}
}

// newExpect returns a function that checks the result of a call against its text, as fmt.Sprint prints it.
func newExpect(t testing.TB) func(call string, got any, err error, want string) {
	t.Helper()
	return func(call string, got any, err error, want string) {
		t.Helper()
		must(t, err)
		if fmt.Sprint(got) != want {
			t.Errorf("%s = %v, want %s", call, got, want)
		}
	}
}

// testKnownRows checks the listings, and the changes that concern parked messages. It leaves no message behind.
func testKnownRows(t testing.TB, s driver.Store) {
	t.Helper()
	ctx := t.Context()
	tables := tablesOf(s)
	now := time.Now().Truncate(time.Second)
	from := cluster.Identity{Kind: "order", Identity: "a/'b"}
	gone := cluster.Identity{Kind: "gone", Identity: "1"}
	change := &driver.Change{ID: from, Version: 1, State: driver.Value{Type: 1, JSON: []byte(`1`)}}
	for _, id := range []string{"a", "b", "c"} {
		change.Posted = append(change.Posted, driver.Message{ID: id, From: from, To: gone, Due: now, Wake: scan.Immediately()})
		change.Appointments = append(change.Appointments, driver.Reminder{ID: from, Name: id, At: now, Wake: now, Every: time.Hour})
	}
	must(t, s.Save(ctx, change))
	must(t, s.Postpone(ctx, driver.Message{ID: "b", Attempts: 10, Error: "no"}))
	expect := newExpect(t)

	// The parked message b blocks c. A sender is selected by its identity or its whole kind.
	expect("Messages from the sender", readAll(t, s, inspect.Query{From: inspect.Identity(from)}, 2), nil,
		"[a parked=false attempts=0 behind= b parked=true attempts=10 behind= c parked=false attempts=0 behind=b]")
	expect("Messages from the sender's kind", len(readAll(t, s, inspect.Query{From: inspect.Identity{Kind: "order"}}, 2)), nil, "3")
	expect("Messages from another kind", len(readAll(t, s, inspect.Query{From: inspect.Identity{Kind: "orde"}}, 2)), nil, "0")

	// Rows lists each record, and whether it has data. Kinds lists the outbox by its receivers.
	must(t, s.Save(ctx, &driver.Change{ID: cluster.Identity{Kind: "order", Identity: "deleted"}, Version: 1}))
	rows, err := tables.Rows(ctx, "order", "", "", 10)
	expect("Rows", rows, err, "[{a/'b true} {deleted false}]")
	rows, err = tables.Rows(ctx, "order", "a", from.Identity, 10)
	expect("Rows after the last with a prefix", rows, err, "[]")
	for table, want := range map[inspect.Table]string{inspect.States: "[order]", inspect.Outbox: "[gone]", inspect.Reminders: "[order]"} {
		kinds, err := tables.Kinds(ctx, table)
		expect("Kinds in "+string(table), kinds, err, want)
	}

	reminders, err := tables.RemindersOf(ctx, inspect.Identity(from), 2)
	expect("the number of reminders", len(reminders), err, "2")
	expect("the second reminder", []any{reminders[1].Name, reminders[1].Every, reminders[1].Wake.Equal(now)}, nil, "[b 1h0m0s true]")

	// Retrying b unblocks c.
	n, err := tables.RetryAll(ctx, []string{"a", "b", "unknown"}, inspect.OnlyParked)
	expect("RetryAll", n, err, "1")
	inbox, err := s.Inbox(ctx, driver.InboxQuery{To: gone, Now: now, Limit: 10})
	expect("Inbox after RetryAll", ids(inbox.Messages), err, "[a b c]")

	// DropTo selects by the receiver's kind, and respects its limit.
	n, err = tables.DropTo(ctx, "order", 10)
	expect("DropTo for the sender's kind", n, err, "0")
	for _, want := range []string{"2", "1", "0"} {
		n, err = tables.DropTo(ctx, "gone", 2)
		expect("DropTo", n, err, want)
	}
}

// testWaitingRows checks the queries and changes that concern messages that are not parked. It leaves no message behind.
func testWaitingRows(t testing.TB, s driver.Store) {
	t.Helper()
	ctx := t.Context()
	tables := tablesOf(s)
	now := time.Now().Truncate(time.Second)
	id := cluster.Identity{Kind: "order", Identity: "waiting"}
	later := now.Add(time.Hour)
	change := &driver.Change{ID: id, Version: 1, Keep: true, Schedules: []driver.Schedule{
		{Name: "canceled", Repeated: true},
		{Name: "daily", Repeated: true, Cron: "0 9 * * *", Zone: "UTC", Serial: 7},
		{Name: "once", Call: "z"},
	}}
	for _, name := range []string{"x", "y", "z.1"} {
		change.Posted = append(change.Posted, driver.Message{ID: name, From: id, To: id, Due: now, Wake: scan.Immediately(),
			Payload: driver.Payload{Data: []byte(name)}})
	}
	must(t, s.Save(ctx, change))
	held := driver.Hold{ID: "x", Attempts: 1, Wake: later, Queued: now, Crashes: 2}
	must(t, s.Hold(ctx, []driver.Hold{held}))
	expect := newExpect(t)

	// The queued message x blocks the others. It counts as postponed, but not as failing.
	expect("the message with an ID", readAll(t, s, inspect.Query{ID: "y"}, 1), nil, "[y parked=false attempts=0 behind=x]")
	expect("a range of IDs", readAll(t, s, inspect.Query{IDs: [2]string{"y", "z"}}, 2), nil, "[y parked=false attempts=0 behind=x]")
	postponed, err := tables.Messages(ctx, inspect.Query{Postponed: true, Limit: 1000})
	postponed = slices.DeleteFunc(postponed, func(e inspect.Entry) bool { return e.To != inspect.Identity(id) })
	expect("the number of postponed messages", len(postponed), err, "1")
	expect("the failing messages beside a queued one", readAll(t, s, inspect.Query{Failing: id.Kind}, 9), nil, "[]")
	must(t, s.Postpone(ctx, driver.Message{ID: "z.1", Attempts: 1, Error: "no", Wake: now}))
	expect("the failing messages", readAll(t, s, inspect.Query{Failing: id.Kind}, 9), nil, "[z.1 parked=false attempts=1 behind=x]")

	payload, err := tables.Payload(ctx, "y")
	expect("Payload", string(payload), err, "y")
	holds, err := tables.Holds(ctx, []string{"x", "y"})
	expect("the number of holds", len(holds), err, "1")
	expect("the hold", []any{holds[0].Wake.Equal(later), holds[0].ID, holds[0].Queued.Equal(now), holds[0].Crashes}, nil, "[true x true 2]")

	// A canceled schedule is left out, and a call has the ID of its stored message.
	schedules, err := tables.Schedules(ctx, inspect.Identity(id), 10)
	expect("Schedules", schedules, err, "[{daily 0 9 * * * UTC 7 } {once   0 z.1}]")
	existing, err := tables.Existing(ctx, []string{"z", "y", "unknown"})
	expect("Existing", existing, err, "[y]")

	// The scope decides whether a message that is not parked is affected.
	n, err := tables.DropAll(ctx, []string{"x", "y"}, inspect.OnlyParked)
	expect("DropAll of the parked messages", n, err, "0")
	n, err = tables.RetryAll(ctx, []string{"x", "unknown"}, inspect.AnyWaiting)
	expect("RetryAll of any message", n, err, "1")
	inbox, err := s.Inbox(ctx, driver.InboxQuery{To: id, Now: now, Limit: 10})
	expect("Inbox after RetryAll", ids(inbox.Messages), err, "[x y z.1]")
	n, err = tables.DropAll(ctx, []string{"x", "y", "z.1", "unknown"}, inspect.AnyWaiting)
	expect("DropAll of any message", n, err, "3")
}

func testUnbuiltIndexes(t testing.TB, s driver.Store) {
	t.Helper()
	ctx := t.Context()
	expect := func(want string) {
		t.Helper()
		got, err := tablesOf(s).UnbuiltIndexes(ctx)
		must(t, err)
		if fmt.Sprint(got) != want {
			t.Errorf("UnbuiltIndexes = %v, want %s", got, want)
		}
	}

	expect("[]")
	for _, name := range []string{"built", "begun"} {
		index := driver.IndexID{Kind: "indexed", Name: name}
		must(t, errorOf(s.OpenIndex(ctx, index)))
		must(t, s.Reindex(ctx, index, nil, driver.IndexProgress{Scanned: "m", Built: name == "built"}))
	}
	expect("[{indexed begun m false 0s }]")
}

// readAll describes the messages of q, which it reads in pages of the given size.
func readAll(t testing.TB, s driver.Store, q inspect.Query, size int) (all []string) {
	t.Helper()
	for q.Limit = size; ; {
		page, err := tablesOf(s).Messages(t.Context(), q)
		must(t, err)
		for _, e := range page {
			all = append(all, fmt.Sprintf("%s parked=%t attempts=%d behind=%s", e.ID, e.Wake.IsZero(), e.Attempts, e.Behind))
			q.After = q.CursorOf(&e)
		}
		if len(page) < size {
			return all
		}
	}
}

// inspectCalls returns the inspector's queries. Their cursors are halfway through the rows of TestCost.
func inspectCalls(db Database, half int) (calls []measuredCall) {
	tables := tablesOf(db.Store)
	id := func(n int) inspect.Identity { return inspect.Identity(account(n)) }
	kind := inspect.Identity{Kind: "account"}
	for _, q := range []inspect.Query{{}, {To: id(0)}, {To: id(1)}, {From: id(0)}, {From: id(1)}, {To: kind}, {From: kind}} {
		for _, after := range []inspect.Cursor{{}, {Identity: "0", Position: int64(half)}} {
			q := inspect.Query{To: q.To, From: q.From, After: after, Limit: 20}
			calls = append(calls, measuredCall{fmt.Sprintf("Messages%+v", q), func(ctx context.Context) error {
				return errorOf(tables.Messages(ctx, q))
			}})
		}
	}

	for _, table := range []inspect.Table{inspect.States, inspect.Outbox, inspect.Reminders} {
		calls = append(calls, measuredCall{"Kinds in " + string(table), func(ctx context.Context) error {
			return errorOf(tables.Kinds(ctx, table))
		}})
	}

	return append(calls,
		measuredCall{"Rows", func(ctx context.Context) error { return errorOf(tables.Rows(ctx, "account", "", "5", 20)) }},
		measuredCall{"RemindersOf", func(ctx context.Context) error { return errorOf(tables.RemindersOf(ctx, id(1), 20)) }},
		measuredCall{"RetryAll", func(ctx context.Context) error {
			return errorOf(tables.RetryAll(ctx, []string{"x", "y"}, inspect.OnlyParked))
		}},
		measuredCall{"DropAll", func(ctx context.Context) error {
			return errorOf(tables.DropAll(ctx, []string{"x", "y"}, inspect.AnyWaiting))
		}},
		measuredCall{"a message by ID", func(ctx context.Context) error {
			return errorOf(tables.Messages(ctx, inspect.Query{ID: "m999", Limit: 1}))
		}},
		measuredCall{"a range of IDs", func(ctx context.Context) error {
			return errorOf(tables.Messages(ctx, inspect.Query{IDs: [2]string{"m1", "m9"}, Limit: 20}))
		}},
		measuredCall{"postponed messages", func(ctx context.Context) error {
			return errorOf(tables.Messages(ctx, inspect.Query{Postponed: true, Limit: 20}))
		}},
		measuredCall{"failing messages", func(ctx context.Context) error {
			return errorOf(tables.Messages(ctx, inspect.Query{Failing: kind.Kind, Limit: 20}))
		}},
		measuredCall{"Existing", func(ctx context.Context) error { return errorOf(tables.Existing(ctx, []string{"x", "m999"})) }},
		measuredCall{"DropTo", func(ctx context.Context) error { return errorOf(tables.DropTo(ctx, "gone", 20)) }})
}
