package storetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file checks two queries that may skip rows of the outbox. Queue lists holds, which are the messages that wait for a concurrency
// limit. An inbox search names the senders that it is interested in, so that the store need not read past the blocked messages of
// others.

// TestQueuedFrom checks that Queue leaves out the holds that were queued before [driver.QueueQuery.From]. The store must be empty.
func TestQueuedFrom(t *testing.T, s driver.Store) {
	now := time.Now().Truncate(time.Second)
	posting := &driver.Change{ID: account(0), Version: 1, Keep: true}
	var holds []driver.Hold
	for i, queuedAfter := range []time.Duration{0, time.Second, time.Second, 2 * time.Second} {
		m := driver.Message{ID: fmt.Sprint(i), From: posting.ID, To: account(1 + i), Method: "Credit", Due: now, Wake: scan.Immediately()}
		posting.Posted = append(posting.Posted, m)

		m.Attempts = 1
		m.Wake = now.Add(time.Hour)
		holds = append(holds, driver.Hold{Message: m, Queued: now.Add(queuedAfter)})
	}
	must(t, s.Save(t.Context(), posting))
	must(t, s.Hold(t.Context(), holds))

	for _, row := range []struct {
		name string
		from time.Time
		want int
	}{
		{"the zero time", time.Time{}, 4},
		{"the first hold's time", now, 4},
		{"a time that two holds share", now.Add(time.Second), 3},
		{"the last hold's time", now.Add(2 * time.Second), 1},
		{"a later time", now.Add(time.Hour), 0},
	} {
		found, err := s.Queue(t.Context(), driver.QueueQuery{Kind: "account", Method: "Credit", From: row.from, Limit: 10})
		must(t, err)
		beginsTooEarly := len(found) > 0 && found[0].Queued.Before(row.from)
		if len(found) != row.want || beginsTooEarly {
			t.Errorf("Queue from %s = %+v, want the last %d holds", row.name, found, row.want)
		}
	}
}

// checkSearch checks that a [driver.InboxSearch] finds the deliverable messages of id in order, and leaves out only those that it may.
// The store reference has the same messages as s.
func checkSearch(t testing.TB, s, reference driver.Store, id cluster.Identity, now time.Time) {
	t.Helper()
	const limit = 31 // more than randomInbox makes deliverable, and few enough for its timers to cause a search
	q := driver.InboxQuery{To: id, Now: now, Limit: limit}
	deliverable, err := reference.Inbox(t.Context(), q)
	must(t, err)

	needsEscaping := cluster.Identity{Kind: "account", Identity: `"é\`}
	for _, search := range []driver.InboxSearch{
		{},
		{Long: true},
		{Senders: []cluster.Identity{account(9)}},
		{Senders: []cluster.Identity{account(11)}, Long: true},
		{Senders: []cluster.Identity{account(12), needsEscaping, account(10)}},
	} {
		q.Search = &search
		got, err := s.Inbox(t.Context(), q)
		must(t, err)

		want := slices.DeleteFunc(slices.Clone(deliverable.Messages), func(m driver.Message) bool { return mayLack(got, search, m) })
		if !slices.Equal(ids(got.Messages), ids(want)) {
			t.Errorf("Inbox(%v) among the senders %v = %v, want %v", id, search.Senders, ids(got.Messages), ids(want))
		}
	}
}

// mayLack reports whether page, the result of search, may lack the deliverable message m.
func mayLack(page driver.InboxPage, search driver.InboxSearch, m driver.Message) bool {
	delayedOrFailed := !m.Wake.Equal(scan.Immediately())
	if !page.Narrowed || delayedOrFailed || slices.Contains(search.Senders, m.From) {
		return false
	}
	// A store that returns one of a sender's undelayed messages must return the others too.
	return !slices.ContainsFunc(page.Messages, func(other driver.Message) bool { return !other.Delayed && other.From == m.From })
}
