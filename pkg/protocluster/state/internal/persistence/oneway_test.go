package persistence_test

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A pickyStore refuses a state that contains an exclamation mark, as a CHECK constraint would.
type pickyStore struct{ *memory.Store }

func (s pickyStore) Save(ctx context.Context, c *driver.Change) error {
	if bytes.ContainsRune(c.State.JSON, '!') {
		return driver.ErrRefused
	}
	return s.Store.Save(ctx, c)
}

// withWriter runs f with an active account that appends each string to its state. The string "z" takes six seconds.
func withWriter(t *testing.T, store state.Store, f func(t *testing.T, node *cluster.Cluster), opts ...cluster.KindOption) {
	t.Helper()
	kind := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(string); ok {
			if m == "z" {
				_ = statefixture.Work(ctx, 6*time.Second)
			}
			*state.Of[string](ctx) += m
		}
	}), append([]cluster.KindOption{state.Keep(store, state.Type[string]{})}, opts...)...)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := c.Node(0).Locate(t.Context(), statefixture.Ada())
		require.NoError(t, err)
		testkit.Advance(5 * time.Second)
		f(t, c.Node(0).Cluster)
	}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestOneWay_RefusalLosesOnlyItsOwnMessage(t *testing.T) {
	for name, opts := range map[string][]cluster.KindOption{"alone": nil, "in a batch": {state.BatchCommits()}} {
		t.Run(name, func(t *testing.T) {
			store := pickyStore{memory.New()}
			withWriter(t, store, func(t *testing.T, node *cluster.Cluster) {
				for _, m := range "zab!cd!e" {
					require.NoError(t, cluster.Send(t.Context(), node, statefixture.Ada(), string(m)))
				}
				testkit.Advance(10 * time.Second)
				assert.JSONEq(t, `"zabcde"`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
			}, opts...)
		})
	}
}

// The timer saves the request while the one-way message is running, which has then seen a change that is not saved.
func TestOneWay_OutlastsTheFailedSaveOfARequest(t *testing.T) {
	store := memory.New()
	withWriter(t, store, func(t *testing.T, node *cluster.Cluster) {
		store.Slow(time.Millisecond)
		require.NoError(t, cluster.Send(t.Context(), node, statefixture.Ada(), "a"))
		testkit.Advance(time.Microsecond) // the next messages arrive during that save
		node.RequestFuture(statefixture.Ada(), "b", time.Minute)
		testkit.Advance(time.Microsecond)
		require.NoError(t, cluster.Send(t.Context(), node, statefixture.Ada(), "z"))
		testkit.Advance(10 * time.Millisecond)

		store.Down(nil)
		time.AfterFunc(4200*time.Millisecond, store.Up)
		testkit.Advance(15 * time.Second)
		assert.JSONEq(t, `"az"`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
	}, state.BatchCommits())
}

func TestOneWay_OutlastsAnOutageWhileItChecksAUniqueKey(t *testing.T) {
	store := memory.New()
	index := state.Index[string, string]{Kind: "account", Name: "text", Format: state.Type[string]{}, Unique: true,
		Keys: func(s *string) []string { return []string{*s} }}
	withWriter(t, store, func(t *testing.T, node *cluster.Cluster) {
		store.Down(nil)
		require.NoError(t, cluster.Send(t.Context(), node, statefixture.Ada(), "a"))
		testkit.Advance(10 * time.Second)
		store.Up()
		testkit.Advance(time.Second)
		assert.JSONEq(t, `"a"`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
	}, state.WithIndex(index))
}

func TestOneWay_OutlastsAnOutageWhileItReadsASchedule(t *testing.T) {
	store, billed := memory.New(), make(chan struct{}, 2)
	account := banktest.Account{Before: func(ctx grain.Context, r *bankpb.TransferRequest) error {
		if r.GetTo() == "bill" {
			billed <- struct{}{}
			return nil
		}
		return banktest.Bill(ctx, time.Now())
	}}
	kind := bankpb.NewAccountFeesKind(func() bankpb.AccountFeesGrain { return account },
		state.Durable(store, state.Type[banktest.Savings]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := c.Node(0).Locate(t.Context(), kind.ID("ada"))
		require.NoError(t, err)
		store.Down(nil)
		require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID("ada"), new(bankpb.TransferRequest)))
		testkit.Advance(10 * time.Second)
		store.Up()
		testkit.Advance(5 * time.Second)
		assert.Len(t, billed, 1)
	}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}
