package postgres_test

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// openCounting returns a store with one connection, and the count of its round trips.
func openCounting(t *testing.T, server *postgrestest.Server) (*postgres.Store, *roundTrips) {
	t.Helper()
	config, err := pgxpool.ParseConfig(server.URL() + " pool_max_conns=1")
	require.NoError(t, err)
	trips := new(roundTrips)
	config.ConnConfig.Tracer = trips
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	s, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s, trips
}

func schedulesReadAhead(t *testing.T, server *postgrestest.Server) {
	s, trips := openCounting(t, server)
	now := time.Now().Truncate(time.Millisecond)
	for _, n := range []int{200, 1100} {
		// Some names have only a reminder, some only a record, and some neither.
		c := change(0, `1`)
		c.ID.Identity = strconv.Itoa(n)
		for i := range n {
			name := strconv.Itoa(i)
			if i%3 > 0 {
				c.Appointments = append(c.Appointments, driver.Reminder{ID: c.ID, Name: name, Serial: uint64(i), At: now, Wake: now})
			}
			if i%5 > 0 {
				c.Schedules = append(c.Schedules, driver.Schedule{Name: name, Repeated: true, Last: now, Call: c.ID.Identity + "-" + name})
			}
		}
		c.Posted = []driver.Message{{ID: c.ID.Identity + "-199.begun", From: c.ID, To: c.ID, Due: now, Wake: now}}
		require.NoError(t, s.Save(t.Context(), c))

		find := func(ctx context.Context, id cluster.Identity, from, to int) (found []prefetch.Schedule) {
			for i := from; i < to; i++ {
				next, record, err := s.FindSchedule(ctx, id, strconv.Itoa(i))
				require.NoError(t, err)
				found = append(found, prefetch.Schedule{Next: next, Record: record})
			}
			return found
		}
		hinted := prefetch.WithSchedules(t.Context(), new(prefetch.Schedules))
		trips.Store(0)
		got := find(hinted, c.ID, 0, n)
		assert.Less(t, int(trips.Load()), n/10, "round trips for %d schedules", n)
		assert.Equal(t, find(t.Context(), c.ID, 180, 200), got[180:200])
		assert.Zero(t, find(hinted, ada, 1, 2)[0], "a schedule of another identity")
	}
}

func pollsShareRoundTrips(t *testing.T, server *postgrestest.Server) {
	const slots = 32
	s, trips := openCounting(t, server)
	now := time.Now().Truncate(time.Millisecond)
	c := change(0, `1`)
	for i := range 4 * slots {
		at := now.Add(-time.Duration(i) * time.Second)
		c.Appointments = append(c.Appointments, driver.Reminder{ID: ada, Name: strconv.Itoa(i), Serial: 1, Slot: i % slots, At: at, Wake: at})
	}
	require.NoError(t, s.Save(t.Context(), c))

	trips.Store(0)
	var polls sync.WaitGroup
	for slot := range slots {
		polls.Go(func() {
			earliest := c.Appointments[3*slots+slot]
			earliest.At = time.Time{}
			assert.NoError(t, s.Settle(t.Context(), []driver.Reminder{earliest}))

			limit := 1 + slot%2
			due, err := s.Due(t.Context(), slot, now, limit)
			assert.NoError(t, err)
			var names []string
			for _, r := range due {
				names = append(names, r.Name)
			}
			assert.Equal(t, []string{strconv.Itoa(2*slots + slot), strconv.Itoa(slots + slot)}[:limit], names)
		})
	}
	polls.Wait()
	assert.Less(t, int(trips.Load()), slots, "round trips for %d calls", 2*slots)
}
