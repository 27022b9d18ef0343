package grain_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A keeper is a grain that shares its messages with its state.
type keeper struct{ banktest.Account }

func (keeper) Transfer(ctx grain.Context, r *bankpb.TransferRequest) (*bankpb.Money, error) {
	r.Cents -= 3 // a fee
	funds := state.Of[bankpb.Money](ctx)
	funds.Cents += r.GetCents()
	_, _ = proto.Marshal(r) // as posting it would
	return funds, nil
}

func runKeeper(t *testing.T, f func(t *testing.T, store *memory.Store, transfer func(key string) *bankpb.Money), filters ...cluster.Filter) {
	store := memory.New()
	kind := bankpb.NewAccountKind(func() bankpb.AccountGrain { return keeper{} }, state.Durable(store, state.Type[bankpb.Money]{}))
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		ada := bankpb.NewAccountGrainClient(c.Add(cluster.WithKinds(kind), cluster.WithIncomingFilters(filters...)).Cluster, "ada")
		f(t, store, func(key string) *bankpb.Money {
			funds, err := ada.Transfer(within(t, time.Minute), &bankpb.TransferRequest{Cents: 13}, cluster.WithIdempotencyKey(key))
			require.NoError(t, err)
			return funds
		})
	}, testkit.WithSharedMessages())
}

func TestDurable_SharesNoMessagesWithALocalCaller(t *testing.T) {
	runKeeper(t, func(t *testing.T, store *memory.Store, transfer func(string) *bankpb.Money) {
		first := transfer("a")
		store.Down(errors.New("down"))
		time.AfterFunc(5*time.Second, store.Up)
		assert.EqualValues(t, 20, transfer("b").GetCents(), "the retry has the original request")
		assert.EqualValues(t, 10, first.GetCents(), "a reply doesn't change")
	})
}

func TestDurable_FilterRepeatsACopyOfTheRequest(t *testing.T) {
	runKeeper(t, func(t *testing.T, _ *memory.Store, transfer func(string) *bankpb.Money) {
		assert.EqualValues(t, 10, transfer("a").GetCents())
	}, func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			_, _ = next(ctx, call)
			call.Message = proto.Clone(call.Message.(proto.Message))
			return next(ctx, call)
		}
	})
}

func TestDurable_FilterPanicsAfterAcceptingARepeat(t *testing.T) {
	runKeeper(t, func(t *testing.T, _ *memory.Store, transfer func(string) *bankpb.Money) {
		assert.Equal(t, transfer("a").GetCents(), transfer("a").GetCents())
	}, func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			reply, err := next(ctx, call)
			return reply.(*bankpb.Money), err
		}
	})
}
