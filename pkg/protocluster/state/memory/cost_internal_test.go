package memory

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/piggyback"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

func TestStore_CostIsIndependentOfSize(t *testing.T) {
	few, many := visitsOfCalls(t, 100), visitsOfCalls(t, 1000)
	for call, visits := range few {
		assert.Positive(t, visits, "%s must read the store's sets, or this test cannot count its cost", call)
		assert.Equal(t, visits, many[call], "rows that %s visits among 100, and among 1,000", call)
	}
}

func account(i int) cluster.Identity {
	return cluster.Identity{Kind: "account", Identity: fmt.Sprintf("%04d", i)}
}

// filledStore returns a store in which n accounts have one of everything. The first account has a long inbox, whose start waits.
func filledStore(t *testing.T, n int, now time.Time, index driver.IndexID) *Store {
	t.Helper()
	s := New()
	_, err := s.OpenIndex(t.Context(), index)
	require.NoError(t, err)
	require.NoError(t, s.Reindex(t.Context(), index, nil, driver.IndexProgress{Built: true}))

	for i := range n {
		id := account(i)
		name := id.Identity
		require.NoError(t, s.Save(t.Context(), &driver.Change{ID: id, Version: 1, Keep: true,
			Events:       []driver.Value{{Type: 1, JSON: []byte(`1`)}},
			Appointments: []driver.Reminder{{ID: id, Name: "it", At: now, Wake: now}},
			Schedules:    []driver.Schedule{{Name: "it", Call: "own" + name}},
			Replies:      []driver.Reply{{Key: "it", Expires: now}},
			Indexes:      []driver.IndexKeys{{Name: index.Name, Keys: []string{name}}},
			Posted: []driver.Message{
				{ID: "parked" + name, From: id, To: account(0), Delayed: true},
				{ID: "delayed" + name, From: id, To: account(0), Delayed: true, Wake: now},
				{ID: "queued" + name, From: id, To: account(0), Wake: scan.Immediately()},
				{ID: "own" + name, From: id, To: id, Wake: scan.Immediately()},
			},
		}))
		require.NoError(t, s.Hold(t.Context(), []driver.Hold{{ID: "queued" + name, Wake: now.Add(time.Hour), Queued: now}}))
	}
	return s
}

// visitsOfCalls returns the number of rows that each call visits in a store with n accounts.
func visitsOfCalls(t *testing.T, n int) map[string]int {
	t.Helper()
	const limit = 10
	ctx, now := t.Context(), time.Now()
	index := driver.IndexID{Kind: "account", Name: "it"}
	s := filledStore(t, n, now, index)
	visits := make(map[string]int)
	counted := s.visits()
	count := func(call string, err error) {
		t.Helper()
		require.NoError(t, err, call)
		visits[call] = s.visits() - counted
		counted = s.visits()
	}

	id := account(50)
	search := &driver.InboxSearch{Long: true, Senders: []cluster.Identity{id}}
	count("Inbox", errorOf(s.Inbox(ctx, driver.InboxQuery{To: id, Now: now, Limit: limit})))
	count("a search of an inbox", errorOf(s.Inbox(ctx, driver.InboxQuery{To: account(0), Now: now, Limit: limit, Search: search})))
	count("a scan", errorOf(s.scan(ctx, scan.Key{}, now, limit)))
	count("Backlog", errorOf(s.Backlog(ctx, now, id, limit)))
	count("Parked", errorOf(s.Parked(ctx, limit)))
	count("Queue", errorOf(s.Queue(ctx, driver.QueueQuery{Kind: id.Kind, Limit: limit})))
	count("QueuedMethods", errorOf(s.QueuedMethods(ctx, id.Kind)))
	count("FindHold", errorOf(s.FindHold(ctx, "queued0050")))
	count("Postpone", s.Postpone(ctx, driver.Message{ID: "delayed0050"}))
	count("RetryParked", errorOf(s.RetryParked(ctx, "parked0050")))
	count("Messages", errorOf(tables{s}.Messages(ctx, inspect.Query{To: inspect.Identity{Kind: id.Kind}, Limit: limit})))
	count("Kinds", errorOf(tables{s}.Kinds(ctx, inspect.Outbox)))
	count("Journal", errorOf(s.Journal(ctx, id, 0, limit)))
	count("Feed", errorOf(s.Feed(ctx, id.Kind, 50, limit)))
	count("Due", errorOf(s.Due(ctx, 0, now, limit)))
	count("Identities", errorOf(s.Identities(ctx, id.Kind, "", id.Identity, limit)))
	count("Prune", errorOf(s.Prune(ctx, id.Kind, id.Identity, time.Hour, limit)))
	count("Entries", errorOf(s.Entries(ctx, driver.IndexQuery{IndexID: index, Key: id.Identity, End: "9", Limit: limit})))
	count("ExpireReplies", errorOf(s.ExpireReplies(ctx, now, limit)))
	_, _, err := s.FindSchedule(ctx, id, "it")
	count("FindSchedule", err)
	count("Save", s.Save(ctx, &driver.Change{ID: id, From: 1, Version: 2, Keep: true, Consumed: []string{"own0050"},
		Posted: []driver.Message{{ID: "new", From: id, To: id}}, InboxCheck: &piggyback.Check{Store: s}}))
	count("Erase", s.Erase(ctx, &driver.Change{ID: id, From: 2, Version: 3}))
	return visits
}

// visits returns the number of rows that the calls of s have visited.
func (s *Store) visits() int {
	o := &s.outbox
	n := s.identities.order.visits + s.replyExpiries.order.visits + s.schedules.order.visits +
		s.events.byIdentity.order.visits + s.events.byKind.order.visits + s.reminders.byName.order.visits + s.reminders.byWake.order.visits +
		o.byID.order.visits + o.byReceiver.order.visits + o.byScanKey.order.visits + o.undelayed.order.visits + o.timed.order.visits + o.queued.order.visits
	for _, ix := range s.indexes {
		n += ix.entries.order.visits + ix.stale.order.visits
	}
	return n
}

func errorOf[T any](_ T, err error) error { return err }
