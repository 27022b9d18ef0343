package grain_test

import (
	"context"
	"iter"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestKey_OpensOneStream(t *testing.T) {
	kind := newShelf().kind(state.Durable(memory.New(), state.Type[banktest.Savings]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		cart := shoppb.NewCartGrainClient(c.AddClient().Cluster, "1")
		watch := func(key string, after int64) func() (*shoppb.Change, error, bool) {
			next, stop := iter.Pull2(cart.Watch(within(t, time.Second), &shoppb.WatchRequest{After: after}, cluster.WithIdempotencyKey(key)))
			t.Cleanup(stop)
			return next
		}
		first := watch("k", 0)
		for i := range 3 {
			_, err := cart.Add(t.Context(), &shoppb.AddRequest{Item: "tea"})
			require.NoError(t, err)
			change, err, _ := first()
			require.NoError(t, err)
			assert.EqualValues(t, i+1, change.GetRevision())

			_, err, _ = watch("k", 0)()
			require.ErrorIs(t, err, cluster.ErrKeyReused)
			_, err, _ = watch("failed", -1)()
			require.ErrorContains(t, err, errNegative.Error())
		}
	}, testkit.WithKinds(kind))
}

func TestKey_DoesNotStoreAMissingMethod(t *testing.T) {
	store := memory.New()
	older := bankpb.NewAccountKind(func() bankpb.AccountGrain { return banktest.Account{} }, state.Durable(store, state.Type[banktest.Savings]{}))
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		charge := func(kinds ...cluster.Kind) error {
			ada := bankpb.NewAccountFeesGrainClient(c.Add(cluster.WithKinds(kinds...)).Cluster, "ada")
			_, err := ada.ChargeFee(t.Context(), &bankpb.Money{Cents: 1}, cluster.WithIdempotencyKey("k"))
			return err
		}
		require.ErrorIs(t, charge(older), grain.ErrNoMethod)
		c.Leave(0)
		require.NoError(t, charge(banktest.Accounts(banktest.Account{})(store)...))
	})
}

// The step that ends an occurrence also advances its schedule, unless the schedule was canceled meanwhile.
func TestSchedule_WithAContinuation(t *testing.T) {
	store := memory.New()
	slowFee := func(ctx grain.Context, r *bankpb.TransferRequest) error {
		self, transfer := grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada"), grain.Method{Name: "Transfer"}
		switch r.GetTo() {
		case "start":
			return grain.Schedule(ctx, self, transfer, &bankpb.TransferRequest{}, time.Now(), time.Minute)
		case "stop":
			return grain.Unschedule(ctx, self, transfer, &bankpb.TransferRequest{})
		}
		actor.Reenter(ctx.Context, func(context.Context) (int64, error) {
			<-time.After(8 * time.Second)
			return 1, nil
		}, func(fee int64, _ error) {
			state.Of[banktest.Savings](ctx).Cents -= fee
			ctx.Respond(&bankpb.Money{})
			store.LoseAnswers(1000) // the save is applied, but the activation ends without learning that
			time.AfterFunc(5*time.Second, func() { store.LoseAnswers(0) })
		})
		return grain.ErrLater
	}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for i, command := range []string{"start", "stop", "stop"} {
			_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada").Transfer(t.Context(), &bankpb.TransferRequest{To: command})
			require.NoError(t, err)
			testkit.Advance(65 * time.Second)
			assert.EqualValues(t, -min(i+1, 2), banktest.SavingsOf(t, store, "ada").Cents)
		}
	}, testkit.WithKinds(banktest.Accounts(banktest.Account{Before: slowFee})(store)...))
}

// A clock renews its schedule, for each full minute, whenever it starts.
type clock struct{ banktest.Account }

func (clock) OnStart(ctx grain.Context) error {
	next := time.Now().Truncate(time.Minute).Add(time.Minute)
	return bankpb.AccountFeesGrainSelf(ctx).ScheduleChargeFee(ctx, &bankpb.Money{Cents: 1}, next, time.Minute)
}

func TestSchedule_OnStartRepeatsNoOccurrence(t *testing.T) {
	store := memory.New()
	kind := bankpb.NewAccountFeesKind(func() bankpb.AccountFeesGrain { return clock{} },
		state.Durable(store, state.Type[banktest.Savings]{}), cluster.WithIdleTimeout(10*time.Second))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for _, wait := range []time.Duration{time.Until(time.Now().Truncate(time.Minute).Add(59 * time.Second)), 90 * time.Second} {
			_, err := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada").Balance(t.Context(), nil)
			require.NoError(t, err)
			testkit.Advance(wait)
		}
		assert.EqualValues(t, -2, banktest.SavingsOf(t, store, "ada").Cents)
	}, testkit.WithKinds(kind))
}
