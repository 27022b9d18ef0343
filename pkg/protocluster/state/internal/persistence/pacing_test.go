package persistence_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A stallingStore takes the given time for its first save. It applies no other save that begins before the stall has ended.
type stallingStore struct {
	*memory.Store

	first time.Duration
	until time.Time
	saves atomic.Int64
}

func (s *stallingStore) Save(ctx context.Context, c *driver.Change) error {
	if s.saves.Add(1) == 1 {
		_ = statefixture.Work(ctx, s.first)
	} else if time.Now().Before(s.until) {
		<-ctx.Done()
		return ctx.Err()
	}
	return s.Store.Save(ctx, c)
}

func TestPacing_RetriesOnlyASaveWithoutACaller(t *testing.T) {
	const healthy, slow = 10 * time.Millisecond, time.Second
	for _, row := range []struct {
		name           string
		first, stall   time.Duration
		oneWay, asking bool // the messages in the second save
		want           int64
	}{
		{name: "a lost response", first: healthy, stall: time.Second, oneWay: true, want: 2},
		{name: "an outage", first: healthy, stall: 6 * time.Second, oneWay: true, want: 2},
		{name: "an overload", first: slow, stall: 6 * time.Second, oneWay: true, want: 2},
		{name: "an overload that becomes an outage", first: slow, stall: 15 * time.Second, oneWay: true, want: 2},
		{name: "a batch with a request", first: slow, stall: 6 * time.Second, oneWay: true, asking: true, want: 3},
		{name: "only a request", first: slow, stall: 6 * time.Second, asking: true, want: 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			store := &stallingStore{Store: memory.New(), first: row.first}
			kind := counter(store, new(atomic.Int64), state.BatchCommits())
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				node, id := c.Node(0).Cluster, kind.ID("ada")
				store.until = time.Now().Add(row.stall)
				require.NoError(t, cluster.Send(t.Context(), node, id, 1))
				testkit.Advance(time.Millisecond) // the next messages arrive during the first save
				if row.oneWay {
					require.NoError(t, cluster.Send(t.Context(), node, id, 1))
				}
				if row.asking {
					ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second) // ends before the save times out
					defer cancel()
					_, err := cluster.Request[string](ctx, node, id, 1)
					require.ErrorIs(t, err, actor.ErrUnknownOutcome)
				}
				testkit.Advance(time.Minute)
				var account statefixture.Account
				require.NoError(t, json.Unmarshal(statefixture.Record(t, store.Store, id).State.JSON, &account))
				assert.Equal(t, row.want, account.Cents)
			}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
		})
	}
}
