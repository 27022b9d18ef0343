package grain_test

import (
	"fmt"
	"log/slog"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A closingAccount saves a cent when it stops.
type closingAccount struct{ banktest.Account }

func (closingAccount) OnStop(ctx grain.Context, _ error) { state.Of[banktest.Savings](ctx).Cents++ }

func TestOnStop_IsRetriedWhileThereIsTime(t *testing.T) {
	const accounts, idle = 300, time.Minute // their saves take six seconds
	leave := func(limit time.Duration) func(*testing.T, *testkit.Cluster, *plant) {
		return func(t *testing.T, c *testkit.Cluster, p *plant) {
			err := c.Node(0).Leave(within(t, limit))
			if lost := p.logged.Load(); lost > 0 {
				require.ErrorContains(t, err, fmt.Sprintf("lost %d ", lost))
			} else {
				require.NoError(t, err)
			}
		}
	}
	for _, row := range []struct {
		name               string
		stop               func(t *testing.T, c *testkit.Cluster, p *plant)
		minSaved, maxSaved int64
	}{
		{"leave", leave(30 * time.Second), accounts, accounts},
		{"short leave", leave(5 * time.Second), 190, 250},
		{"eviction", func(*testing.T, *testkit.Cluster, *plant) { testkit.Advance(2 * idle) }, accounts, accounts},
		{"leave in an outage", func(t *testing.T, c *testkit.Cluster, p *plant) {
			p.perSave.Store(0)
			p.Slow(time.Hour)
			began := time.Now()
			leave(30*time.Second)(t, c, p)
			assert.Less(t, time.Since(began), 30*time.Second)
			p.Slow(0)
		}, 0, 0},
		{"leave in an outage that ends", func(t *testing.T, c *testkit.Cluster, p *plant) {
			p.perSave.Store(0)
			p.Down(nil)
			time.AfterFunc(20*time.Second, p.Up)
			leave(30*time.Second)(t, c, p)
		}, accounts, accounts},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := &plant{Store: memory.New()}
			p.perSave.Store(int64(20 * time.Millisecond))
			kind := bankpb.NewAccountFeesKind(func() bankpb.AccountFeesGrain { return closingAccount{} },
				state.Durable(p, state.Type[banktest.Savings]{}), cluster.WithIdleTimeout(idle))
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				p.turn = make(chan struct{}, 1)
				for i := range accounts {
					_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, strconv.Itoa(i)).Balance(t.Context(), nil)
					require.NoError(t, err)
				}
				row.stop(t, c, p)
				var saved int64
				for i := range accounts {
					saved += banktest.SavingsOf(t, p.Store, strconv.Itoa(i)).Cents
				}
				assert.GreaterOrEqual(t, saved, row.minSaved)
				assert.LessOrEqual(t, saved, row.maxSaved)
				assert.Equal(t, accounts-saved, p.logged.Load(), "warnings about lost saves")
			}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()),
				testkit.WithClusterLogger(slog.New(slog.NewTextHandler(p, nil))))
		})
	}
}

func TestOnStop_IsRetriedDuringAMove(t *testing.T) {
	const accounts = 300 // about half of them move, and their saves take six seconds
	p := &plant{Store: memory.New()}
	p.perSave.Store(int64(40 * time.Millisecond))
	kind := bankpb.NewAccountFeesKind(func() bankpb.AccountFeesGrain { return closingAccount{} },
		state.Durable(p, state.Type[banktest.Savings]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		p.turn = make(chan struct{}, 1)
		for i := range accounts {
			_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, strconv.Itoa(i)).Balance(t.Context(), nil)
			require.NoError(t, err)
		}
		c.Add()
		testkit.Advance(30 * time.Second)
		assert.Greater(t, p.saves.Load(), int64(110), "saves, of which 100 fit into the first four seconds")
		assert.Zero(t, p.logged.Load(), "warnings about lost saves")
		p.perSave.Store(0)
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(p, nil))))
}
