//go:build integration

package integration_test

import (
	"context"
	"net"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// postgresStore is a view store in one PostgreSQL server.
type postgresStore struct {
	*postgrestest.Server

	url     string
	sockets []string // dialed through the nodes' network, which can cut them; if empty, the nodes use url as it is
}

func startPostgres(f *testCluster, pooled bool) *postgresStore {
	f.Helper()
	s := &postgresStore{Server: postgrestest.Start(f)}
	if pooled {
		s.url = s.PgBouncer(f)
	} else {
		s.url = s.URL()
	}
	config, err := pgconn.ParseConfig(s.url)
	require.NoError(f, err)
	_, socket := pgconn.NetworkAddress(config.Host, config.Port)
	s.sockets = []string{socket}
	return s
}

func (s *postgresStore) place(int) place {
	return place{Store: "postgres", Addresses: s.sockets, Database: s.url}
}

func (s *postgresStore) killLeader(*faultRound) { s.Kill() }

func (s *postgresStore) backup(*faultRound) (restore func()) { return s.Backup() }

// sqliteStore is a view store in a SQLite file. It has no server to kill, so the test holds
// the write lock instead.
type sqliteStore struct {
	sqliteDatabase

	unlock func()
}

func (s *sqliteStore) place(int) place { return place{Store: "sqlite", Database: s.path} }

func (s *sqliteStore) Kill() { s.unlock = s.takeAway(nil) }

func (s *sqliteStore) Restart() { s.unlock() }

func (s *sqliteStore) killLeader(*faultRound) { s.Kill() }

func (s *sqliteStore) backup(b *faultRound) (restore func()) {
	b.Helper()
	file := filepath.Join(b.TempDir(), "copy.db")
	s.exec("VACUUM INTO '" + file + "'")
	return func() {
		s.exec("ATTACH '" + file + `' AS copy; BEGIN IMMEDIATE;
			DELETE FROM main.grain_view; INSERT INTO main.grain_view SELECT * FROM copy.grain_view;
			DELETE FROM main.grain_join; INSERT INTO main.grain_join SELECT * FROM copy.grain_join; COMMIT`)
	}
}

func (s *sqliteStore) exec(statements string) {
	s.Helper()
	db, err := s.open()
	require.NoError(s, err)
	defer db.Close()
	_, err = db.ExecContext(s.Context(), statements)
	require.NoError(s, err)
}

// awaitProvider opens the database over network, retrying until it is available.
func (p place) awaitProvider(ctx context.Context, network remote.Network) (cluster.Provider, func(), error) {
	for {
		provider, closeDatabase, err := p.openProvider(ctx, network)
		if err == nil {
			return provider, closeDatabase, nil
		}
		if closeDatabase(); !background.Sleep(ctx, 100*time.Millisecond) {
			return nil, nil, err
		}
	}
}

// openProvider makes one attempt. The caller must call closeDatabase even after an error.
func (p place) openProvider(ctx context.Context, network remote.Network) (_ cluster.Provider, closeDatabase func(), _ error) {
	if len(p.Addresses) == 0 {
		store, err := openStateStore(ctx, p.Database)
		if err != nil {
			return nil, func() {}, err
		}
		provider, err := store.Provider(ctx)
		return provider, func() { _ = store.Close() }, err
	}
	config, err := pgxpool.ParseConfig(p.Database)
	if err != nil {
		return nil, func() {}, err
	}
	config.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	config.ConnConfig.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return network.Dial(ctx, p.Addresses[0]) }
	pool, err := pgxpool.NewWithConfig(context.WithoutCancel(ctx), config)
	if err != nil {
		return nil, func() {}, err
	}
	store, err := postgres.OpenPool(ctx, pool)
	if err != nil {
		return nil, pool.Close, err
	}
	provider, err := store.Provider(ctx)
	return provider, pool.Close, err
}

// sockets is a network that also dials Unix sockets.
type sockets struct{ remote.TCP }

func (s sockets) Dial(ctx context.Context, address string) (net.Conn, error) {
	if filepath.IsAbs(address) {
		return new(net.Dialer).DialContext(ctx, "unix", address)
	}
	return s.TCP.Dial(ctx, address)
}
