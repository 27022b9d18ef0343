package persistence_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// sensorKind returns the kind of [statefixture.Ada], which counts alarms in its state or in a journal.
func sensorKind(store state.Store, journal bool, onAlarm func()) cluster.Kind {
	durable := state.Durable(store, state.Type[int]{})
	if journal {
		durable = state.Durable(store, state.Journal[int, int]{Apply: func(n, more *int) { *n += *more }})
	}
	return cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message() {
		case "alarm":
			onAlarm()
			if journal {
				state.Raise(ctx, new(1))
			} else {
				*state.Of[int](ctx)++
			}
		case "erase":
			state.Erase(ctx)
		case "post": // takes a version, and leaves the record empty
			state.Post(ctx, cluster.Identity{Kind: "account", Identity: "other"}, "ignored")
		case "count":
			state.ReadOnly(ctx)
			ctx.Respond(*state.Of[int](ctx))
		}
	}), durable)
}

func tellAda(t *testing.T, node *testkit.Node, messages ...string) {
	t.Helper()
	for _, m := range messages {
		require.NoError(t, cluster.Send(t.Context(), node.Cluster, statefixture.Ada(), m))
	}
	testkit.Advance(5 * time.Second)
}

func alarms(t *testing.T, node *testkit.Node) int {
	t.Helper()
	n, err := cluster.Request[int](t.Context(), node.Cluster, statefixture.Ada(), "count")
	require.NoError(t, err)
	return n
}

func pruneAda(t *testing.T, store *memory.Store) {
	t.Helper()
	_, err := store.Prune(t.Context(), "account", "", 0, 1)
	require.NoError(t, err)
	require.False(t, hasRecord(t, store), "the record is still there")
}

// hasRecord reports whether the store has a record of Ada, whatever it holds.
func hasRecord(t *testing.T, store *memory.Store) bool {
	t.Helper()
	first, err := store.Prune(t.Context(), "account", "", math.MaxInt64, 1) // deletes nothing
	require.NoError(t, err)
	return first == statefixture.Ada().Identity
}

// A forgetfulStore applies the save that loseIn counts down to, but loses its response.
type forgetfulStore struct {
	*memory.Store
	loseIn atomic.Int32
}

func (s *forgetfulStore) Save(ctx context.Context, c *driver.Change) error {
	err := s.Store.Save(ctx, c)
	if s.loseIn.Add(-1) == 0 {
		return errors.New("the response was lost")
	}
	return err
}

func TestPruned_ActiveGrainKeepsItsMessage(t *testing.T) {
	for _, journal := range []bool{false, true} {
		for _, before := range [][]string{{"count"}, {"post"}, {"alarm", "erase"}, {"alarm", "erase", "post", "post"}} {
			for lost := range int32(5) {
				t.Run(fmt.Sprintf("journal=%t/%v/lost=%d", journal, before, lost), func(t *testing.T) {
					store := &forgetfulStore{Store: memory.New()}
					var runs atomic.Int32
					var warnings bytes.Buffer
					testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
						tellAda(t, c.Node(0), before...)
						version := statefixture.Record(t, store, statefixture.Ada()).Version
						pruneAda(t, store.Store)
						runs.Store(0)
						store.loseIn.Store(lost)

						tellAda(t, c.Node(0), "alarm")
						assert.EqualValues(t, 1, runs.Load())
						assert.Equal(t, version+1, statefixture.Record(t, store, statefixture.Ada()).Version)
						c.Leave(0)
						assert.Equal(t, 1, alarms(t, c.Add()))
					}, testkit.WithKinds(sensorKind(store, journal, func() { runs.Add(1) })),
						testkit.WithLookup(partition.New()), statefixture.Warnings(&warnings))
					assert.NotContains(t, warnings.String(), "journal")
				})
			}
		}
	}
}

func TestPruned_ErasedRecordIsRestoredAsErased(t *testing.T) {
	for _, journal := range []bool{false, true} {
		t.Run(fmt.Sprint("journal=", journal), func(t *testing.T) {
			store := memory.New()
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				tellAda(t, c.Node(0), "alarm", "erase")
				pruneAda(t, store)
				tellAda(t, c.Node(0), "post")
				assert.Equal(t, driver.Value{Type: -1}, statefixture.Record(t, store, statefixture.Ada()).State)
			}, testkit.WithKinds(sensorKind(store, journal, func() {})), testkit.WithLookup(partition.New()))
		})
	}
}

// The record may have been deleted by hand, or lost in a restore. The state in memory must not bring it back.
func TestPruned_RecordWithDataStaysDeleted(t *testing.T) {
	for _, journal := range []bool{false, true} {
		t.Run(fmt.Sprint("journal=", journal), func(t *testing.T) {
			store := memory.New()
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				tellAda(t, c.Node(0), "alarm", "alarm")
				require.NoError(t, state.EraseStored(t.Context(), store, statefixture.Ada()))
				pruneAda(t, store)
				tellAda(t, c.Node(0), "alarm")
				assert.Zero(t, alarms(t, c.Node(0)))
			}, testkit.WithKinds(sensorKind(store, journal, func() {})), testkit.WithLookup(partition.New()))
		})
	}
}

// The handler outlasts its lease. Meanwhile, another activation erases the identity, and its record is pruned.
func TestPruned_ReplacedActivationSavesNothing(t *testing.T) {
	store := memory.New()
	var resume chan struct{}
	var stalled atomic.Bool
	kind := sensorKind(store, false, func() {
		stalled.Store(true)
		<-resume
	})
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		resume = make(chan struct{})
		alarms(t, c.Node(0))
		host := c.NodeOf(c.Node(0), statefixture.Ada())
		tellAda(t, c.Node(host), "alarm")
		require.True(t, stalled.Load())
		c.Partition(host, (host+1)%3)
		c.Partition(host, (host+2)%3)
		testkit.Advance(30 * time.Second)
		tellAda(t, c.Node((host+1)%3), "erase")
		pruneAda(t, store)

		close(resume)
		testkit.Advance(10 * time.Second)
		assert.False(t, hasRecord(t, store), "the replaced activation has stored its token")
		assert.Zero(t, statefixture.Record(t, store, statefixture.Ada()))
		c.Kill(host)
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()))
}
