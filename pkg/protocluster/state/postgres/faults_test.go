package postgres_test

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// withEvent returns a change that appends one event to an account's journal.
func withEvent(name string, from uint64, json string) *driver.Change {
	c := change(from, `1`)
	c.ID.Identity, c.Events = name, []driver.Value{{Type: 1, JSON: []byte(json)}}
	return c
}

const eventuallyTimeout, eventuallyPoll = 30 * time.Second, 20 * time.Millisecond

func eventually(t *testing.T, f func() error) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) { assert.NoError(c, f()) }, eventuallyTimeout, eventuallyPoll)
}

// requireOutage requires that err has changed nothing, and blames the server rather than the call.
func requireOutage(t *testing.T, err error) {
	t.Helper()
	require.ErrorIs(t, err, actor.ErrNotDelivered)
	require.NotErrorIs(t, err, state.ErrRefused)
}

// An event that cannot be inserted must fail the save.
func conflictingEvents(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	s := open(t, url)
	require.NoError(t, s.Save(t.Context(), withEvent("ada", 0, `1`)))
	server.Exec(url, "ALTER TABLE grain_event ALTER position RESTART")
	err := s.Save(t.Context(), withEvent("ada", 1, `2`))
	requireOutage(t, err)
	_, repair, ok := strings.Cut(err.Error(), "; run ")
	require.True(t, ok, err)
	server.Exec(url, repair)
	require.NoError(t, s.Save(t.Context(), withEvent("ada", 1, `2`)))

	server.Exec(url, "DELETE FROM grain_state")
	require.ErrorIs(t, s.Save(t.Context(), withEvent("ada", 0, `"different"`)), state.ErrRefused)
}

func lockedReminder(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	s, now := open(t, url), time.Now()
	c := change(0, `1`)
	c.Appointments = []driver.Reminder{{ID: ada, Name: "locked", At: now, Wake: now}, {ID: ada, Name: "free", At: now, Wake: now}}
	require.NoError(t, s.Save(t.Context(), c))
	due := func() (names []string) {
		found, err := s.Due(t.Context(), 0, now.Add(time.Second), 10)
		require.NoError(t, err)
		for _, a := range found {
			names = append(names, a.Name)
		}
		return names
	}
	admin, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer admin.Close(t.Context())
	_, err = admin.Exec(t.Context(), "BEGIN; UPDATE grain_reminder SET every_ms = 1 WHERE name = 'locked'")
	require.NoError(t, err)

	assert.Equal(t, []string{"free"}, due())
	require.NoError(t, s.Settle(t.Context(), []driver.Reminder{{ID: ada, Name: "locked"}, {ID: ada, Name: "free"}}))
	assert.Empty(t, due())
	_, err = admin.Exec(t.Context(), "ROLLBACK")
	require.NoError(t, err)
	assert.Equal(t, []string{"locked"}, due())
}

// A lossyConn silently drops everything written after the budget is used up.
// The server never sees it close, as if the client's machine had vanished.
type lossyConn struct {
	net.Conn

	budget *atomic.Int64
}

func (c lossyConn) Write(p []byte) (int, error) {
	n := int64(len(p))
	_, err := c.Conn.Write(p[:max(0, min(n, c.budget.Add(-n)+n))])
	return len(p), err
}

func (lossyConn) Close() error { return nil }

// openLossy opens a store whose connections share a write budget, initially unlimited.
func openLossy(t *testing.T, url string) (*postgres.Store, *atomic.Int64) {
	t.Helper()
	budget := new(atomic.Int64)
	budget.Store(1 << 60)
	config, err := pgxpool.ParseConfig(url)
	require.NoError(t, err)
	unplugged, unplug := context.WithCancel(context.WithoutCancel(t.Context()))
	config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(unplugged, func() { _ = conn.Close() })
		return lossyConn{conn, budget}, nil
	}
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	t.Cleanup(unplug)
	s, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s, budget
}

// A member vanishes while sending a batch, after the server has taken its locks.
func halfSentBatch(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	lost, budget := openLossy(t, url)
	other := open(t, url)
	require.NoError(t, lost.Save(t.Context(), withEvent("ada", 0, `1`)))
	budget.Store(4000)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	require.Error(t, lost.Save(ctx, withEvent("ada", 1, `"`+strings.Repeat("x", 8000)+`"`)))

	feed := func() error {
		_, err := other.Feed(t.Context(), "account", 0, 10)
		return err
	}
	require.ErrorIs(t, feed(), actor.ErrNotDelivered, "the abandoned transaction should hold the event lock")
	require.NoError(t, other.Save(t.Context(), withEvent("bob", 0, `1`)))
	eventually(t, func() error { return other.Save(t.Context(), withEvent("ada", 1, `2`)) })
	require.NoError(t, feed())
}

func deadConnection(t *testing.T, server *postgrestest.Server) {
	s, budget := openLossy(t, server.URL())
	budget.Store(0)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := s.Feed(ctx, "account", 0, 10)
	require.Error(t, err)
	require.NoError(t, ctx.Err(), "Feed should have a timeout of its own")
	require.NotErrorIs(t, err, state.ErrRefused)
}

func standby(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	pool, err := pgxpool.New(t.Context(), url)
	require.NoError(t, err)
	defer pool.Close()
	s, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	defer s.Close()
	require.NoError(t, s.Save(t.Context(), withEvent("ada", 0, `1`)))
	server.RestartAs(true)
	defer server.RestartAs(false)
	pool.Reset()

	// After a switchover, errors are temporary and no connection to the standby is reused.
	before := pool.Stat().NewConnsCount()
	_, loading := s.Load(t.Context(), ada, actor.Token{})
	_, following := s.Feed(t.Context(), "account", 0, 10)
	for _, err := range []error{loading, following, s.Save(t.Context(), change(1, `2`))} {
		require.ErrorIs(t, err, actor.ErrNotDelivered)
		require.NotErrorIs(t, err, state.ErrRefused)
	}
	assert.EqualValues(t, 3, pool.Stat().NewConnsCount()-before)

	// A store opened on a replica can read, but cannot follow events.
	replica := open(t, url)
	events, err := replica.Journal(t.Context(), ada, 0, 10)
	require.NoError(t, err)
	assert.Len(t, events, 1)
	_, err = replica.Feed(t.Context(), "account", 0, 10)
	require.ErrorIs(t, err, state.ErrRefused)
}
