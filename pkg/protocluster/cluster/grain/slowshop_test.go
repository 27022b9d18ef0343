package grain_test

import (
	"context"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// slowOrders is the number of orders that a slowShop places.
const slowOrders = 20

// A slowShop counts what happens to orders whose provider is slow, but never fails.
type slowShop struct {
	takes time.Duration

	started, paid, failed, warned atomic.Int64
}

// A slowOrder's Place starts a charge in the way that the card names. Its Remind does nothing.
type slowOrder struct {
	bankpb.OrderGrain

	shop *slowShop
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
		o.shop.started.Add(1)
		select {
		case <-time.After(o.shop.takes):
			return true, nil
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}, func(_ bool, err error) (*emptypb.Empty, error) {
		if err != nil || state.FailingFor(ctx) > 0 {
			o.shop.failed.Add(1)
		} else {
			o.shop.paid.Add(1)
		}
		return nil, err
	})
}

// options returns the options of a cluster that hosts the shop's orders.
func (s *slowShop) options(lookup cluster.IdentityLookup, opts ...cluster.KindOption) []testkit.ClusterOption {
	kind := bankpb.NewOrderKind(func() bankpb.OrderGrain { return slowOrder{shop: s} }, opts...)
	return []testkit.ClusterOption{testkit.WithKinds(kind), testkit.WithLookup(lookup), testkit.WithClusterLogger(slog.New(s))}
}

func (s *slowShop) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }
func (s *slowShop) WithAttrs([]slog.Attr) slog.Handler           { return s }
func (s *slowShop) WithGroup(string) slog.Handler                { return s }

// Handle counts the warnings about interrupted calls.
func (s *slowShop) Handle(_ context.Context, r slog.Record) error {
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "ran" {
			s.warned.Add(1)
		}
		return true
	})
	return nil
}

// charge starts a posted, scheduled, direct or one-way charge of each order. The result waits for the direct callers.
func (s *slowShop) charge(t *testing.T, node *cluster.Cluster, how string) (wait func()) {
	t.Helper()
	var callers sync.WaitGroup
	for i := range slowOrders {
		order := bankpb.NewOrderGrainClient(node, strconv.Itoa(i))
		callers.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			var err error
			switch how {
			case "direct":
				_, err = order.Charge(ctx, nil)
			case "one-way":
				err = node.Send(ctx, bankpb.OrderGrainID(strconv.Itoa(i)), &bankpb.ChargeRequest{})
			default:
				_, err = order.Place(ctx, &bankpb.PlaceRequest{Card: how})
			}
			assert.NoError(t, err)
		})
	}
	return callers.Wait
}

// keepCalling calls each order ten times a second, until stop is called. No call may take more than two seconds.
func keepCalling(t *testing.T, node *cluster.Cluster) (stop func()) {
	t.Helper()
	return keepCallingWithin(t, node, 2*time.Second)
}

func keepCallingWithin(t *testing.T, node *cluster.Cluster, most time.Duration) (stop func()) {
	t.Helper()
	var callers sync.WaitGroup
	var stopped atomic.Bool
	for i := range slowOrders {
		callers.Go(func() {
			for ticks := time.Tick(100 * time.Millisecond); !stopped.Load(); <-ticks {
				began := time.Now()
				_, err := bankpb.NewOrderGrainClient(node, strconv.Itoa(i)).Remind(t.Context(), nil)
				if took := time.Since(began); err != nil || took > most {
					t.Errorf("a call of order %d returned %v after %v, want a reply within %v", i, err, took, most)
					return
				}
			}
		})
	}
	return func() {
		stopped.Store(true)
		callers.Wait()
	}
}

func durablePurchase() cluster.KindOption { return state.Durable(memory.New(), state.Type[purchase]{}) }
