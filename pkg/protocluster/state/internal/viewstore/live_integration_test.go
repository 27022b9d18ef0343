//go:build integration

package viewstore_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The server's defaults are those that suit the provider least.
func TestViewStore_Postgres(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off", "max_connections = 200", "synchronous_commit = off",
		"default_transaction_isolation = serializable")
	for name, url := range map[string]string{"direct": server.URL(), "pgbouncer": server.PgBouncer(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.TestLiveViewStore(t, func(t testing.TB) testkit.ViewStoreSetup {
				t.Helper()
				name, links := "shop-"+rand.Text(), [4]link{}
				return testkit.ViewStoreSetup{
					Name:       name,
					Store:      func(node int) cluster.ViewStore { return links[node].provider(t, url) },
					Overwrite:  func(data []byte) { server.Exec(url, overwrite(name, data, `'\x%x'`)) },
					Cut:        func(node int) { links[node].Cut() },
					Heal:       func(node int) { links[node].Heal() },
					LoseAnswer: func(node int) { links[node].losing.Store(true) },
					Settle:     time.Second, Linger: linger, Expiry: expiry,
				}
			})
		})
	}
}

// A link is a node's connection to PostgreSQL, with faults.
type link struct {
	consultest.Link

	losing atomic.Bool // break the connection when the next update has been answered
}

func (l *link) provider(t testing.TB, url string) cluster.ViewStore {
	t.Helper()
	if l.Network == nil {
		l.Network = unixSockets{}
	}
	config, err := pgxpool.ParseConfig(url)
	require.NoError(t, err)
	config.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	config.ConnConfig.DialFunc = func(ctx context.Context, _, address string) (net.Conn, error) {
		conn, err := l.Dial(ctx, address)
		if err != nil {
			return nil, err
		}
		return &lossyConn{Conn: conn, link: l}, nil
	}
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	defer pool.Close() // the provider has its own connections
	store, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	return providerOf(t, store)
}

type unixSockets struct{ remote.TCP }

func (unixSockets) Dial(ctx context.Context, path string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "unix", path)
}

// A lossyConn loses answers, and applies deadlines to calls that its link holds up.
type lossyConn struct {
	net.Conn

	link *link
	lost atomic.Bool
}

func (c *lossyConn) Write(p []byte) (int, error) {
	c.lost.Store(bytes.Contains(p, []byte("UPDATE grain_view")) && c.link.losing.Swap(false))
	return c.Conn.Write(p)
}

func (c *lossyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.lost.Load() {
		return 0, syscall.ECONNRESET
	}
	return n, err
}

// SetDeadline closes the connection if the deadline has passed, which is how pgx cancels a call.
func (c *lossyConn) SetDeadline(deadline time.Time) error {
	if !deadline.IsZero() && !deadline.After(time.Now()) {
		return c.Close()
	}
	return c.Conn.SetDeadline(deadline)
}
