package storetest

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/piggyback"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// TestInboxCheck checks the answers of s to a [piggyback.Check]. The store must be empty.
func TestInboxCheck(t testing.TB, s driver.Store) {
	t.Helper()
	posting := func(from uint64, id string) *driver.Change {
		return &driver.Change{ID: account(0), Writer: 1, From: from, Version: from + 1, Keep: true,
			Posted: []driver.Message{{ID: id, From: account(0), To: account(1), Due: time.Now(), Wake: scan.Immediately()}}}
	}
	receive := func(from uint64, consumed ...string) {
		must(t, s.Save(t.Context(), &driver.Change{ID: account(1), Writer: 101 + from, From: from, Version: from + 1, Keep: true,
			Consumed: consumed}))
	}
	check := func(when string, c *driver.Change, of any, want uint64) {
		t.Helper()
		check := &piggyback.Check{Store: of}
		must(t, s.Save(piggyback.With(t.Context(), check), c))
		if got := check.Writer.Load(); got != want {
			t.Errorf("%s: the check's Writer = %d, want %d", when, got, want)
		}
	}
	receive(0)
	check("an empty inbox", posting(0, "a"), s, 101)
	check("a waiting message", posting(1, "b"), s, 0)
	receive(1, "a")
	must(t, s.Postpone(t.Context(), driver.Message{ID: "b", Attempts: 1}))
	check("a parked message", posting(2, "c"), s, 0)
	receive(2, "b", "c")
	check("a repeat after the message was consumed", posting(2, "c"), s, 0)
	check("a wrapped store", posting(3, "d"), struct{ driver.Store }{s}, 0)
	receive(3, "d")
	check("an emptied inbox", posting(4, "e"), s, 104)
}
