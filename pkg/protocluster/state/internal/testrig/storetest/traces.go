package storetest

import (
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file checks that a posted message keeps its W3C trace context. A message is held while it waits for a concurrency limit, and
// parked once it has failed too often.

// TestTraceParent checks that every way to read a message from s returns its TraceParent.
// It uses new identities, so the store need not be empty.
func TestTraceParent(t testing.TB, s driver.Store) {
	t.Helper()
	ctx := t.Context()
	now := time.Now().Truncate(time.Second)
	id := cluster.Identity{Kind: "traced", Identity: rand.Text()}
	c := &driver.Change{ID: id, Version: 1, Keep: true}
	want := make(map[string]string)
	for i := range 4 {
		m := driver.Message{ID: fmt.Sprint(id.Identity, i), From: id, To: id, Due: now, Wake: scan.Immediately()}
		if i%2 == 1 {
			m.TraceParent = fmt.Sprintf("00-%032x-%016x-01", i, i)
		}
		c.Posted = append(c.Posted, m)
		want[m.ID] = m.TraceParent
	}
	must(t, s.Save(ctx, c))

	read := func(search *driver.InboxSearch) []driver.Message {
		page, err := s.Inbox(ctx, driver.InboxQuery{To: id, Now: now, Limit: 10, Search: search})
		must(t, err)
		return page.Messages
	}
	first := read(nil)
	searched := read(&driver.InboxSearch{Long: true, Senders: []cluster.Identity{id}})

	// The last message is then held, parked and retried.
	last := c.Posted[3].ID
	must(t, s.Hold(ctx, []driver.Hold{{ID: last, Attempts: 1, Wake: now.Add(time.Hour), Queued: now}}))
	held, err := s.FindHold(ctx, last)
	must(t, err)
	must(t, s.Postpone(ctx, driver.Message{ID: last, Attempts: 1}))
	must(t, errorOf(s.Parked(ctx, 10)))
	must(t, errorOf(s.Backlog(ctx, now, cluster.Identity{}, 10)))
	must(t, errorOf(s.RetryParked(ctx, last)))
	retried := read(nil)

	if len(first) != 4 || len(searched) != 4 || len(retried) != 4 || held.ID != last {
		t.Fatalf("found the messages %v, %v and %v, and the hold %q", ids(first), ids(searched), ids(retried), held.ID)
	}
	for how, found := range map[string][]driver.Message{"read": first, "searched": searched, "held": {held.Message}, "retried": retried} {
		for _, m := range found {
			if m.TraceParent != want[m.ID] {
				t.Errorf("%s: TraceParent of %s = %q, want %q", how, m.ID, m.TraceParent, want[m.ID])
			}
		}
	}
}
