package path

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/database"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// A lab is one side of a [feature]. Unlike a [rig], it runs the member or the baseline in this process.
type lab struct {
	db    *observedDatabase // nil if the feature has no database, as are pool and store
	pool  *pgxpool.Pool     // for the baseline, and for preparations and audits
	store *postgres.Store
	trips atomic.Int64 // the writes to the connections of pool

	agent *test.InMemAgent // connects the members if there is no database; nil until one joins

	releases []func() error // called in reverse order by close
}

// openDatabase starts PostgreSQL with the library's tables. If countTrips is true, the store uses the lab's pool. Otherwise
// it has its own, as in a service, which spares it a statement in each transaction.
func (l *lab) openDatabase(ctx context.Context, countTrips bool) (err error) {
	if l.db, err = startDatabase(ctx, database.Config{Settings: []string{noAutovacuum}}); err != nil {
		return err
	}
	l.onClose(l.db.close)

	config, err := pgxpool.ParseConfig(l.db.Place + " connect_timeout=2 pool_ping_timeout=1s") // as postgres.OpenPool asks
	if err != nil {
		return err
	}
	dial := config.ConnConfig.DialFunc
	config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return countedConn{c, &l.trips}, nil
	}
	if l.pool, err = pgxpool.NewWithConfig(ctx, config); err != nil {
		return err
	}
	l.onClose(func() error {
		l.pool.Close()
		return nil
	})

	if countTrips {
		l.store, err = postgres.OpenPool(ctx, l.pool)
	} else {
		l.store, err = postgres.Open(ctx, l.db.Place)
	}
	if err != nil {
		return err
	}
	l.onClose(l.store.Close)
	return nil
}

// A countedConn counts its writes. pgx makes one for each round trip.
type countedConn struct {
	net.Conn

	writes *atomic.Int64
}

func (c countedConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

func (l *lab) onClose(release func() error) { l.releases = append(l.releases, release) }

func (l *lab) close() (err error) {
	for _, release := range slices.Backward(l.releases) {
		err = errors.Join(err, release())
	}
	return err
}

// join starts a member. If there is a database, it is the provider, as in the template service.
func (l *lab) join(ctx context.Context, kinds ...cluster.Kind) (_ *cluster.Cluster, err error) {
	if l.agent == nil {
		l.agent = test.NewInMemAgent()
	}
	var provider cluster.Provider = test.NewTestProvider(l.agent)
	if l.store != nil {
		if provider, err = l.store.Provider(ctx); err != nil {
			return nil, err
		}
	}
	config := cluster.Configure("features", provider, partition.New(), remote.Configure("127.0.0.1", 0),
		cluster.WithKinds(kinds...), cluster.WithRequestTimeout(time.Minute))
	node := cluster.New(actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler))), config)
	l.onClose(node.Close)
	if err := node.Join(ctx); err != nil {
		return nil, err
	}
	return node, bench.Until(ctx, "the member is ready", func() bool { return node.Ready() == nil })
}

// exec runs statements that have no arguments.
func (l *lab) exec(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		if _, err := l.pool.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// A cost is an amount of resources.
type cost struct {
	cpu   float64 // nanoseconds, in this process and in PostgreSQL
	trips float64
}

// cost returns the resources that have been used so far.
func (l *lab) cost() (cost, error) {
	self, err := readStat("self")
	if err != nil || l.db == nil {
		return cost{cpu: float64(self.own)}, err
	}
	server, err := cpuTime(l.db.postmaster)
	return cost{cpu: float64(self.own + server), trips: float64(l.trips.Load())}, err
}
