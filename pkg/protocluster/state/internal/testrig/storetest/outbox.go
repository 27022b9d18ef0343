package storetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// This file checks a store's outbox against that of package memory. An inbox is the messages that can be delivered to one receiver
// now, and the scan finds the receivers that have any. A message's Wake is when it is next deliverable, or zero if it is parked: it
// has failed too often, and waits for an operator.

// TestOutbox fills s with random messages in every condition, and compares its inboxes and its scan with
// those of package memory. The store must be empty.
func TestOutbox(t testing.TB, s driver.Store) {
	t.Helper()
	const receivers = 60
	now := time.Now().Truncate(time.Second)
	random := soak.Rand(t)
	reference := memory.New()
	for r := range receivers {
		change, failed := randomInbox(random, account(r), now)
		for _, store := range []driver.Store{s, reference} {
			must(t, store.Save(t.Context(), change))
			for _, m := range failed {
				must(t, store.Postpone(t.Context(), m))
				if m.Delayed {
					must(t, errorOf(store.RetryParked(t.Context(), m.ID)))
				}
			}
		}
	}

	for r := range receivers {
		all, err := reference.Inbox(t.Context(), driver.InboxQuery{To: account(r), Now: now, Limit: 1000})
		must(t, err)
		for _, limit := range []int{1, 2, 5, 1000} {
			got, err := s.Inbox(t.Context(), driver.InboxQuery{To: account(r), Now: now, Limit: limit})
			must(t, err)
			if fault := describePageFault(got.Messages, all.Messages, limit); fault != "" {
				t.Errorf("Inbox(%v, limit %d) = %v %s; the deliverable messages are %v",
					account(r), limit, ids(got.Messages), fault, ids(all.Messages))
			}
		}
	}

	for r := range receivers {
		checkSearch(t, s, reference, account(r), now)
		checkSearch(t, reference, reference, account(r), now)
	}

	checkNoneHidden(t, scan.Of(s), reference, now)
	if got, want := scanAll(t, scan.Of(s), now), scanAll(t, scan.Of(reference), now); !slices.Equal(got, want) {
		t.Errorf("the scan found %v, want %v", got, want)
	}
}

func account(i int) cluster.Identity {
	return cluster.Identity{Kind: "account", Identity: fmt.Sprint(i)}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// randomInbox returns a change that posts messages to an identity, and those of them that then fail.
func randomInbox(random *rand.Rand, to cluster.Identity, now time.Time) (c *driver.Change, failed []driver.Message) {
	c = &driver.Change{ID: to, Writer: 1, Version: 1, Keep: true}
	aroundNow := func() time.Time { return now.Add(time.Duration(random.IntN(9)-5) * time.Second) }
	failsOneIn := 2 + random.IntN(8)
	timers := random.IntN(2) * 2 * schema.InboxSlack // none, or enough to make the store search its indexes
	for i := range timers {
		c.Posted = append(c.Posted, driver.Message{ID: fmt.Sprint(to.Identity, "-timer-", i), From: to, To: to, Due: now,
			Delayed: true, Wake: now.Add(time.Hour)})
	}
	for i := range random.IntN(30) {
		m := driver.Message{ID: fmt.Sprint(to.Identity, "-", i), From: account(9 + random.IntN(4)), To: to,
			Due: now, Wake: scan.Immediately()}
		if random.IntN(4) == 0 {
			m.Delayed = true
			m.Wake = aroundNow()
		}
		c.Posted = append(c.Posted, m)

		if fails := random.IntN(failsOneIn) == 0; fails {
			m.Attempts = 1
			m.Wake = aroundNow()
			if parked := random.IntN(5) == 0; parked {
				m.Wake = time.Time{}
			}
			failed = append(failed, m)
		}
	}
	return c, failed
}

// describePageFault says what is wrong with a page of the deliverable messages, or returns "".
func describePageFault(page, all []driver.Message, limit int) string {
	if len(page) != min(limit, len(all)) {
		return "has the wrong length"
	}

	got := ids(page)
	if inOrder := slices.DeleteFunc(ids(all), func(id string) bool { return !slices.Contains(got, id) }); !slices.Equal(got, inOrder) {
		return "is out of order, or has a message that must wait"
	}

	// Unless it has failed, no sender's message may be passed over for a later one, or it could starve.
	hasRetry := slices.ContainsFunc(page, func(m driver.Message) bool { return m.Attempts > 0 })
	skipped := make(map[cluster.Identity]bool)
	starved := ""
	for _, m := range all {
		switch {
		case m.Delayed: // it has no order among the others
		case !slices.Contains(got, m.ID):
			if !skipped[m.From] && m.Attempts == 0 {
				starved = m.ID
			}
			skipped[m.From] = true
		case starved != "" && m.Attempts == 0 && !hasRetry:
			return "passes over " + starved
		case skipped[m.From]:
			return "skips a message before " + m.ID
		}
	}
	return ""
}

func ids(messages []driver.Message) (all []string) {
	for _, m := range messages {
		all = append(all, m.ID)
	}
	return all
}

// scanAll scans the whole outbox in small pages.
func scanAll(t testing.TB, f scan.Func, until time.Time) (all []string) {
	t.Helper()
	for after := (scan.Key{}); ; {
		page, err := f(t.Context(), after, until, 7)
		must(t, err)
		if len(page) == 0 {
			return all
		}
		for _, h := range page {
			all = append(all, fmt.Sprint(h.ID, " ", h.Blocked))
			after = h.Key
		}
	}
}

// checkNoneHidden checks that a scan finds every sender and receiver that have a deliverable message.
func checkNoneHidden(t testing.TB, f scan.Func, reference driver.Store, now time.Time) {
	t.Helper()
	all, err := f(t.Context(), scan.Key{}, now, 10_000)
	must(t, err)
	for _, h := range all {
		inbox, err := reference.Inbox(t.Context(), driver.InboxQuery{To: h.To, Now: now, Limit: 1000})
		must(t, err)
		for _, m := range inbox.Messages {
			leadsToIt := func(h scan.Head) bool { return h.To == m.To && h.From == m.From && !h.Blocked && h.Wake.Equal(m.Wake) }
			if !slices.ContainsFunc(all, leadsToIt) {
				t.Fatalf("the scan misses %s", m.ID)
			}
		}
	}
}
