package banktest

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// SlowOrders is the number of orders that a SlowShop places.
const SlowOrders = 20

// A SlowShop counts what happens to orders whose provider is slow, but never fails.
type SlowShop struct {
	Takes time.Duration

	Started, Paid, Failed, Warned atomic.Int64
}

// Options returns the options of a cluster that hosts the shop's orders.
func (s *SlowShop) Options(lookup cluster.IdentityLookup, opts ...cluster.KindOption) []testkit.ClusterOption {
	if _, eventual := lookup.(*disthash.Lookup); eventual {
		opts = append(slices.Clip(opts), cluster.Eventual())
	}
	kind := bankpb.NewOrderKind(func() bankpb.OrderGrain { return slowOrder{shop: s} }, opts...)
	return []testkit.ClusterOption{testkit.WithKinds(kind), testkit.WithLookup(lookup), testkit.WithClusterLogger(slog.New(s))}
}

// Enabled implements slog.Handler.
func (s *SlowShop) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }

// WithAttrs implements slog.Handler.
func (s *SlowShop) WithAttrs([]slog.Attr) slog.Handler { return s }

// WithGroup implements slog.Handler.
func (s *SlowShop) WithGroup(string) slog.Handler { return s }

// Handle counts the warnings about interrupted calls.
func (s *SlowShop) Handle(_ context.Context, r slog.Record) error {
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "ran" {
			s.Warned.Add(1)
		}
		return true
	})
	return nil
}

// Charge starts a posted, scheduled, direct or one-way charge of each order. The result waits for the direct callers.
func (s *SlowShop) Charge(t *testing.T, node *cluster.Cluster, how string) (wait func()) {
	t.Helper()
	var callers sync.WaitGroup
	for i := range SlowOrders {
		order := bankpb.NewOrderGrainClient(node, strconv.Itoa(i))
		callers.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			var err error
			switch how {
			case "direct":
				_, err = order.Charge(ctx, nil)
			case "one-way":
				err = cluster.Send(ctx, node, bankpb.OrderGrainID(strconv.Itoa(i)), &bankpb.ChargeRequest{})
			default:
				_, err = order.Place(ctx, &bankpb.PlaceRequest{Card: how})
			}
			assert.NoError(t, err)
		})
	}
	return callers.Wait
}

// A slowOrder's Place starts a charge in the way that the card names. Its Remind does nothing.
type slowOrder struct {
	bankpb.OrderGrain

	shop *SlowShop
}

func (slowOrder) Place(ctx grain.Context, r *bankpb.PlaceRequest) (*emptypb.Empty, error) {
	if r.GetCard() == "scheduled" {
		return nil, bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, nil, time.Now(), 0)
	}
	return nil, bankpb.OrderGrainSelf(ctx).PostCharge(ctx, nil)
}

func (slowOrder) Remind(grain.Context, *emptypb.Empty) (*emptypb.Empty, error) { return nil, nil }

func (o slowOrder) Charge(ctx grain.Context, _ *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	return grain.Await(ctx, func(ctx context.Context) (bool, error) {
		o.shop.Started.Add(1)
		select {
		case <-time.After(o.shop.Takes):
			return true, nil
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}, func(_ bool, err error) (*emptypb.Empty, error) {
		if err != nil || state.FailingFor(ctx) > 0 {
			o.shop.Failed.Add(1)
		} else {
			o.shop.Paid.Add(1)
		}
		return nil, err
	})
}

// Purchase is the state of an order that is not a job.
type Purchase struct{ Status string }

// DurablePurchase stores a Purchase in a new store.
func DurablePurchase() cluster.KindOption { return state.Durable(memory.New(), state.Type[Purchase]{}) }
