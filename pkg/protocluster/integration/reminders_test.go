//go:build integration

package integration_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// TestMeasureReminders measures the delay of reminders that are due over the course of a
// minute. One of the three members is killed halfway through. The REMINDERS environment
// variable sets the number of reminders (default 100,000).
func TestMeasureReminders(t *testing.T) {
	many, err := strconv.Atoi(cmp.Or(os.Getenv("REMINDERS"), "100000"))
	require.NoError(t, err, "REMINDERS")
	table, conditions := new(figures), machine()
	t.Run("sqlite", func(t *testing.T) { table.reminders(t, "SQLite", filepath.Join(t.TempDir(), "shop.db"), many) })
	t.Run("postgres", func(t *testing.T) { table.reminders(t, "PostgreSQL", postgrestest.Start(t).URL(), many) })
	t.Logf("\n%s\n%s", conditions, table.text())
}

func (f *figures) reminders(t *testing.T, name, stateDB string, many int) {
	store, err := openStateStore(t.Context(), stateDB)
	require.NoError(t, err)
	defer store.Close()
	begin := time.Now().Add(15*time.Second + time.Duration(many)*200*time.Microsecond)
	var saving sync.WaitGroup
	saving.Go(func() {
		concurrently(many, func(i int) {
			at := begin.Add(time.Duration(i) * time.Minute / time.Duration(many))
			id := cluster.Identity{Kind: loanKind, Identity: fmt.Sprint(i)}
			c := &driver.Change{ID: id, Writer: 1, Version: 1, Keep: true,
				Appointments: []driver.Reminder{{ID: id, Name: "interest", Serial: 1, Slot: i % 32, At: at, Wake: at}}}
			if err := store.Save(t.Context(), c); err != nil {
				t.Error(err)
			}
		})
	})
	b := startCluster(t, size{servers: 1, members: 3, stateDB: stateDB})
	t.Logf("the members were ready %v before the first reminder", time.Until(begin))
	saving.Wait()
	require.Positive(t, time.Until(begin), "the reminders were not saved in time")
	t.Logf("the reminders were saved %v before the first was due", time.Until(begin))
	background.Sleep(t.Context(), time.Until(begin.Add(30*time.Second)))
	b.kill(2)
	background.Sleep(t.Context(), time.Until(begin.Add(time.Minute)))
	awaitReminders(t, store, begin.Add(10*time.Minute))
	t.Logf("the last reminder completed %v after it was due", time.Since(begin)-time.Minute)
	late, lost, twice := make([]time.Duration, many), 0, 0
	var mu sync.Mutex
	concurrently(many, func(i int) {
		r, err := store.Load(t.Context(), cluster.Identity{Kind: loanKind, Identity: fmt.Sprint(i)}, actor.Token{})
		var l loan
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			t.Error(err)
		}
		switch {
		case r.State.JSON == nil:
			lost++
		case json.Unmarshal(r.State.JSON, &l) != nil || l.Times > 1:
			twice++
		}
		late[i] = time.Duration(l.LateMs) * time.Millisecond
	})
	if lost > 0 {
		t.Errorf("%d reminders were lost", lost)
	}
	for second := range 60 {
		if some := late[many*second/60 : many*(second+1)/60]; slices.Max(some) > time.Second/2 {
			t.Logf("due in second %d: %s", second, percentiles(slices.Clone(some)))
		}
	}
	f.row(t, fmt.Sprintf("Delay of reminders due within one minute, stored in %s, with one of three members killed", name),
		fmt.Sprintf("%d reminders", many), fmt.Sprintf("%d lost, %d delivered twice; %s", lost, twice, percentiles(late)), "0 lost, p99 < 2 s")
}

// concurrently calls f(0) through f(n-1) from many goroutines.
func concurrently(n int, f func(i int)) {
	const callers = 1000
	var all sync.WaitGroup
	for caller := range callers {
		all.Go(func() {
			for i := caller; i < n; i += callers {
				f(i)
			}
		})
	}
	all.Wait()
}
