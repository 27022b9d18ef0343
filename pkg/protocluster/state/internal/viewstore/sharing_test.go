package viewstore_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// counterIn returns a kind that stores the sum of the numbers it receives.
func counterIn(name string, store state.Store) cluster.Kind {
	return cluster.NewKind(name, actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			*state.Of[int](ctx) += n
			ctx.Respond(*state.Of[int](ctx))
		}
	}), state.Durable(store, state.Type[int]{}))
}

// A wrapper is a store that changes nothing, but fails its loads while down is set.
type wrapper struct {
	state.Store

	down *atomic.Bool
}

func (w wrapper) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if w.down.Load() {
		return driver.Record{}, errors.New("the database is down")
	}
	return w.Store.Load(ctx, id, token)
}

// A site creates clusters with one type of provider.
type site struct {
	*testing.T

	provider string
	database database // holds the state, and the views of the provider "database"
	other    database
}

// cluster returns a cluster without members. It has its own network, so it cannot reach another cluster.
func (s site) cluster(name string) *testkit.Cluster {
	var lookup cluster.IdentityLookup = partition.New()
	if s.provider == "unsealed" {
		lookup = disthash.New()
	}
	configure := func(c *cluster.Config) { c.Name = name }
	if s.provider == "database" {
		provider := providerOf(s, open(s, s.database))
		configure = func(c *cluster.Config) { c.Name, c.Provider = name, provider }
	}

	c := testkit.NewCluster(s, 0, testkit.WithLookup(lookup),
		testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config { return c.With(configure) }))
	s.Cleanup(c.Close)
	return c
}

// hosting returns the option for a member that keeps the named kind in store.
func (s site) hosting(kind string, store state.Store) cluster.Option {
	k := counterIn(kind, store)
	if s.provider == "unsealed" {
		cluster.Eventual()(&k)
	}
	return cluster.WithKinds(k)
}

// counter returns the option for a member that keeps the kind "counter" in d.
func (s site) counter(d database) cluster.Option { return s.hosting("counter", open(s, d)) }

// joinTogether joins nodes at the same moment, and returns how many have failed.
func (s site) joinTogether(nodes ...*testkit.Node) int {
	var joining sync.WaitGroup
	var failed atomic.Int32
	for _, node := range nodes {
		joining.Go(func() {
			if node.Join(s.Context()) != nil {
				failed.Add(1)
			}
		})
	}
	joining.Wait()
	return int(failed.Load())
}

// joinTime adds a member to c, and returns how long its Join took.
func (s site) joinTime(c *testkit.Cluster, option cluster.Option) time.Duration {
	begin := time.Now()
	require.NoError(s, c.New(option).Join(s.Context()))
	return time.Since(begin)
}

func TestSharing_Slow(t *testing.T) {
	tests := map[string]func(site){
		"another store": anotherStore, "starting together": startingTogether, "own memory": ownMemory,
		"restored without an ID": restoredWithoutID, "store down": storeDown,
		"running rival": runningRival, "dead rival": deadRival, "simultaneous rivals": simultaneousRivals, "no rival": noRival,
	}
	eachDatabase(t, func(t *testing.T, create func() database) {
		for _, provider := range []string{"database", "sealed", "unsealed"} {
			if provider != "database" && strings.HasSuffix(t.Name(), "postgres") {
				continue // a store's row is the same with every provider
			}
			for name, test := range tests {
				t.Run(provider+"/"+name, func(t *testing.T) {
					d, other := create(), create()
					synctest.Test(t, func(t *testing.T) { test(site{t, provider, d, other}) })
				})
			}
		}
	})
}

func anotherStore(s site) {
	c := s.cluster("shop")
	first := c.Add(s.counter(s.database))
	for i, store := range []state.Store{open(s, s.other), memory.New()} {
		err := c.New(s.hosting("counter", store)).Join(s.Context())
		require.ErrorContains(s, err, "the running member at "+first.System().Address())
		require.ErrorContains(s, err, `kind "counter"`)
		wantSum(s, first, i+1)
	}
	c.Add(s.hosting("account", open(s, s.other)))
}

func startingTogether(s site) {
	c := s.cluster("shop")
	assert.Zero(s, s.joinTogether(c.New(s.counter(s.database)), c.New(s.counter(s.database)), c.New(s.counter(s.database))))
	assert.Equal(s, 2, s.joinTogether(c.New(s.counter(s.other)), c.New(s.counter(s.other))))
}

func ownMemory(s site) {
	c := s.cluster("shop")
	c.Add(s.hosting("counter", memory.New()))
	c.Add(s.hosting("counter", memory.New()))
}

func restoredWithoutID(s site) {
	c := s.cluster("shop")
	c.Add(s.counter(s.database))
	s.database.exec("DELETE FROM grain_state WHERE kind = 'protocluster.store'")
	wantSum(s, c.Add(s.counter(s.database)), 1)
}

func storeDown(s site) {
	production, store := s.cluster("production"), wrapper{open(s, s.database), new(atomic.Bool)}
	store.down.Store(true)
	assert.Less(s, s.joinTime(production, s.hosting("counter", store)), 5*time.Second)
	store.down.Store(false)
	testkit.Advance(3 * time.Second)

	require.ErrorContains(s, production.New(s.counter(s.other)).Join(s.Context()), "the running member")
	require.ErrorContains(s, s.cluster("staging").New(s.counter(s.database)).Join(s.Context()), `named "production"`)
}

func runningRival(s site) {
	production := s.cluster("production")
	first := production.Add(s.counter(s.database))
	production.Add(s.counter(s.database))
	wantSum(s, first, 1)

	staging := s.cluster("staging").New(s.counter(s.database))
	var calling sync.WaitGroup
	calling.Go(func() {
		<-time.After(3 * time.Second)
		assert.Error(s, staging.Ready())
		_, err := add(s, staging)
		assert.Error(s, err, "a member must not use its store before the verdict")
	})
	require.ErrorContains(s, staging.Join(s.Context()), `another cluster named "production"`)
	calling.Wait()

	wantSum(s, first, 2)
	assert.Less(s, s.joinTime(production, s.counter(s.database)), 5*time.Second)
}

// This is also what a cluster finds when it restarts after its provider has lost the view.
func deadRival(s site) {
	dead := s.cluster("dead")
	wantSum(s, dead.Add(s.counter(s.database)), 1)
	dead.Kill(0)

	shop := s.cluster("shop")
	begin := time.Now()
	assert.Zero(s, s.joinTogether(shop.New(s.counter(s.database)), shop.New(s.counter(s.database))), "a challenge is not an answer")
	assert.Less(s, time.Since(begin), 10*time.Second)
	testkit.Advance(15 * time.Second)
	wantSum(s, shop.Node(0), 2)
}

func simultaneousRivals(s site) {
	production, staging := s.cluster("production"), s.cluster("staging")
	assert.Equal(s, 1, s.joinTogether(production.New(s.counter(s.database)), staging.New(s.counter(s.database))))
}

func noRival(s site) {
	left := s.cluster("left")
	left.Add(s.counter(s.database))
	left.Leave(0)

	for name, option := range map[string]cluster.Option{
		"shop":            s.counter(s.database),
		"other kinds":     s.hosting("account", open(s, s.database)),
		"state elsewhere": s.counter(s.other),
	} {
		assert.Less(s, s.joinTime(s.cluster(name), option), 4*time.Second, name)
	}
}

func TestPost_LearnsOfAStoreThatWasDownAtTheLastSurvey(t *testing.T) {
	d := sqliteFile{t, filepath.Join(t.TempDir(), "shop.db")}
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		far := wrapper{open(t, sqliteFile{t, filepath.Join(t.TempDir(), "far.db")}), new(atomic.Bool)}
		c.Add(cluster.WithKinds(counterIn("far", far)))
		far.down.Store(true)
		node := c.Add(cluster.WithKinds(counterIn("near", open(t, d))))
		testkit.Advance(10 * time.Second)
		require.Empty(t, node.Internal(hooks.Key{}).KnownStores()["far"])

		far.down.Store(false)
		testkit.Advance(time.Minute)
		assert.NotEmpty(t, node.Internal(hooks.Key{}).KnownStores()["far"])

		far.down.Store(true)
		testkit.Advance(2 * time.Minute)
		assert.NotEmpty(t, node.Internal(hooks.Key{}).KnownStores()["far"], "after another outage")
	})
}

func TestPost_FailsIfTheReceiverHasAnotherStore(t *testing.T) {
	d := sqliteFile{t, filepath.Join(t.TempDir(), "shop.db")}
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		sender := cluster.NewKind("sender", actor.PropsFromFunc(func(ctx actor.Context) {
			if kind, ok := ctx.Message().(string); ok {
				state.Post(ctx, cluster.Identity{Kind: kind, Identity: "ada"}, 1)
				ctx.Respond("posted")
			}
		}), state.Durable(open(t, d), state.Type[int]{}))
		node := c.Add(cluster.WithKinds(sender, counterIn("near", open(t, d)), counterIn("near-other", memory.New())))
		c.Add(cluster.WithKinds(counterIn("far", open(t, d)), counterIn("far-other", memory.New())))
		testkit.Advance(time.Second)

		for _, kind := range []string{"near", "far"} {
			_, err := cluster.Request[string](t.Context(), node.Cluster, sender.ID("ada"), kind+"-other")
			require.ErrorContains(t, err, "another store")

			_, err = cluster.Request[string](t.Context(), node.Cluster, sender.ID("ada"), kind)
			require.NoError(t, err)
			testkit.Advance(time.Second)
			sum, err := cluster.Request[int](t.Context(), node.Cluster, cluster.Identity{Kind: kind, Identity: "ada"}, 0)
			require.NoError(t, err)
			assert.Equal(t, 1, sum, kind)
		}
	})
}
