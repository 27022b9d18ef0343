package viewstore_test

import (
	"context"
	"database/sql"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A store is a state store that can also hold the view.
type store interface {
	state.Store
	Provider(ctx context.Context) (cluster.ViewStore, error)
	Close() error
}

// A database is an empty database with faults. Its methods may be called inside a bubble, whose
// clock does not advance while a real server is responding.
type database interface {
	open(ctx context.Context) (store, error)
	exec(statements string)
	backup() (restore func())
	// takeAway makes the database unavailable, at least for writes.
	takeAway() (back func())
}

// eachDatabase runs f for SQLite and for PostgreSQL. The function that f receives creates a database.
func eachDatabase(t *testing.T, f func(t *testing.T, create func() database)) {
	t.Helper()
	t.Run("sqlite", func(t *testing.T) {
		f(t, func() database { return sqliteFile{t, filepath.Join(t.TempDir(), "shop.db")} })
	})
	t.Run("postgres", func(t *testing.T) {
		server, outside := postgrestest.Start(t, "fsync = off"), outsideBubbles(t)
		f(t, func() database { return postgresSchema{server, server.URL(), outside} })
	})
}

// outsideBubbles returns a function that runs its argument outside any bubble. The goroutines
// that wait for a server's process would otherwise stop the bubble's clock for good.
func outsideBubbles(t *testing.T) func(func()) {
	t.Helper()
	work, done := make(chan func()), make(chan struct{})
	go func() {
		defer close(done)
		for f := range work {
			f()
			done <- struct{}{}
		}
	}()
	t.Cleanup(func() {
		close(work)
		<-done
	})
	return func(f func()) {
		work <- f
		<-done
	}
}

type postgresSchema struct {
	server  *postgrestest.Server
	url     string
	outside func(func())
}

func (d postgresSchema) open(ctx context.Context) (store, error) { return postgres.Open(ctx, d.url) }

func (d postgresSchema) exec(statements string) {
	d.outside(func() { d.server.Exec(d.url, statements) })
}

func (d postgresSchema) backup() func() {
	var restore func()
	d.outside(func() { restore = d.server.Backup() })
	return func() { d.outside(restore) }
}

func (d postgresSchema) takeAway() func() {
	d.outside(d.server.Stop)
	return func() { d.outside(d.server.Restart) }
}

type sqliteFile struct {
	t    testing.TB
	path string
}

func (d sqliteFile) open(ctx context.Context) (store, error) { return sqlite.Open(ctx, d.path) }

func (d sqliteFile) exec(statements string) {
	db, err := sql.Open("sqlite", "file:"+d.path+"?_pragma=busy_timeout(5000)")
	require.NoError(d.t, err)
	defer db.Close()
	_, err = db.ExecContext(context.Background(), statements)
	require.NoError(d.t, err)
}

func (d sqliteFile) backup() func() {
	file := filepath.Join(d.t.TempDir(), "copy.db")
	d.exec("VACUUM INTO '" + file + "'")
	return func() {
		statements := "ATTACH '" + file + "' AS copy; BEGIN IMMEDIATE;"
		for _, table := range []string{"grain_view", "grain_join", "grain_state"} {
			statements += "DELETE FROM main." + table + "; INSERT INTO main." + table + " SELECT * FROM copy." + table + ";"
		}
		d.exec(statements + "COMMIT")
	}
}

// takeAway makes every query of the view fail.
func (d sqliteFile) takeAway() func() {
	d.exec("ALTER TABLE grain_view RENAME TO away")
	return func() { d.exec("ALTER TABLE away RENAME TO grain_view") }
}

// open opens d until the test ends.
func open(t testing.TB, d database) store {
	t.Helper()
	s, err := d.open(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func providerOf(t testing.TB, s store) cluster.ViewStore {
	t.Helper()
	p, err := s.Provider(t.Context())
	require.NoError(t, err)
	return p
}

// start starts a strict cluster of n members, with its view in views and its state in states. It
// hosts the kinds "counter", which stores the sum of the numbers it receives, and "echo".
func start(t testing.TB, n int, views, states database) *testkit.Cluster {
	t.Helper()
	provider := providerOf(t, open(t, views))
	counter := cluster.NewKind("counter", actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			*state.Of[int](ctx) += n
			ctx.Respond(*state.Of[int](ctx))
		}
	}), state.Keep(open(t, states), state.Type[int]{}))
	echo := cluster.NewKind("echo", actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			ctx.Respond(n)
		}
	}))
	c := testkit.NewCluster(t, n, testkit.WithKinds(counter, echo), testkit.WithLookup(partition.New()),
		testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			return c.With(func(c *cluster.Config) { c.Provider = provider })
		}))
	t.Cleanup(c.Close)
	return c
}

// add adds 1 to a counter, and returns the sum.
func add(t testing.TB, node *testkit.Node) (int, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	return cluster.Request[int](ctx, node.Cluster, cluster.Identity{Kind: "counter", Identity: "ada"}, 1)
}

func wantSum(t testing.TB, node *testkit.Node, want int) {
	t.Helper()
	got, err := add(t, node)
	require.NoError(t, err)
	require.Equal(t, want, got)
}

func leaveAll(c *testkit.Cluster) {
	for i := range c.Nodes() {
		c.Leave(i)
	}
}
