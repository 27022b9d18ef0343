package grain_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A provider is a payment provider that is down until a given time.
type provider struct {
	back time.Time
	down error // its answer until then

	mu      sync.Mutex
	charged map[string]bool // by idempotency key
	calls   []time.Time
}

func (p *provider) charge(ctx context.Context) (bool, error) {
	select {
	case <-time.After(200 * time.Millisecond):
	case <-ctx.Done(): // the provider has the request anyway
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls = append(p.calls, time.Now())
	if time.Now().Before(p.back) {
		return false, p.down
	}
	p.charged[state.MessageID(ctx)] = true
	return true, nil
}

// callsIn returns the number of calls in the period of length d that begins at from.
func (p *provider) callsIn(from time.Time, d time.Duration) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	first, _ := slices.BinarySearchFunc(p.calls, from, time.Time.Compare)
	end, _ := slices.BinarySearchFunc(p.calls, from.Add(d), time.Time.Compare)
	return end - first
}

// An order charges a card and credits "seller", or gives up and credits "buyer".
type order struct {
	bankpb.OrderGrain

	cards    *provider
	patience time.Duration // zero for no limit
}

func (order) Place(ctx grain.Context, r *bankpb.PlaceRequest) (*emptypb.Empty, error) {
	if r.GetCard() == "erase" {
		state.Erase(ctx)
		return nil, nil
	}
	return nil, bankpb.OrderGrainSelf(ctx).PostCharge(ctx, &bankpb.ChargeRequest{Card: r.GetCard()})
}

func (o order) Charge(ctx grain.Context, r *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	p := state.Of[banktest.Purchase](ctx)
	switch r.GetCard() {
	case "change before":
		p.Status = "paying"
	case "change after":
		defer func() { p.Status = "paying" }()
	}
	return grain.Await(ctx, o.cards.charge, func(_ bool, err error) (*emptypb.Empty, error) {
		p.Status = "seller"
		if err != nil {
			if o.patience == 0 || state.FailingFor(ctx) < o.patience {
				return nil, err
			}
			p.Status = "buyer"
		}
		return nil, bankpb.NewAccountGrainClient(ctx.Cluster(), p.Status).PostCredit(ctx, &bankpb.Money{Cents: 1})
	})
}

// A shop runs orders on a cluster.
type shop struct {
	*testing.T

	nodes  *testkit.Cluster
	client *cluster.Cluster
	store  *memory.Store
	cards  *provider
}

// runShop runs f during an outage of the given length.
func runShop(t *testing.T, members int, outage, patience time.Duration, f func(s shop), opts ...cluster.KindOption) {
	t.Helper()
	store, cards := memory.New(), &provider{down: banktest.ErrProviderDown, charged: map[string]bool{}}
	orders := bankpb.NewOrderKind(func() bankpb.OrderGrain { return order{cards: cards, patience: patience} },
		append([]cluster.KindOption{state.Durable(store, state.Type[banktest.Purchase]{})}, opts...)...)
	testkit.Run(t, members, func(t *testing.T, c *testkit.Cluster) {
		cards.back = time.Now().Add(outage)
		f(shop{t, c, c.Node(0).Cluster, store, cards})
	}, testkit.WithKinds(append(banktest.Accounts(banktest.Account{})(store), orders)...), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

// place places the orders from 0 to n-1.
func (s shop) place(n int, card string) {
	s.Helper()
	for i := range n {
		_, err := bankpb.NewOrderGrainClient(s.client, strconv.Itoa(i)).Place(s.Context(), &bankpb.PlaceRequest{Card: card})
		require.NoError(s, err)
	}
}

func (s shop) parked() []driver.Message {
	s.Helper()
	parked, err := s.store.Parked(s.Context(), 10)
	require.NoError(s, err)
	return parked
}

func (s shop) credits(name string) int { return int(banktest.SavingsOf(s.T, s.store, name).Cents) }

func TestRetries_OutlastAnOutage_Soak_Slow(t *testing.T) {
	payments, outage, maxDelay := 1000, 72*time.Hour, time.Hour
	if !soak.Long() {
		payments, outage, maxDelay = 100, 12*time.Minute, time.Minute
	}
	runShop(t, 2, outage, 0, func(s shop) {
		began := time.Now()
		s.place(payments, "")
		for i := range 7 { // the last crash is during the recovery
			testkit.Advance(min(outage/6, time.Until(s.cards.back)+maxDelay/4))
			s.nodes.Crash(i)
			s.nodes.Add()
		}
		testkit.Advance(2 * maxDelay)
		assert.Empty(s, s.parked())
		assert.Len(s, s.cards.charged, payments)
		assert.Equal(s, payments, s.credits("seller"))
		assert.LessOrEqual(s, s.cards.callsIn(began, 20*time.Second), payments+20+5*20, "calls when the outage begins")
		assert.Less(s, s.cards.callsIn(s.cards.back, maxDelay/20), payments/4, "calls when it ends")
	}, state.WithRetries(state.RetryPolicy{For: banktest.Week, MaxDelay: maxDelay}))
}

func TestRetries_HandlerGivesUpAndRefunds_Slow(t *testing.T) {
	runShop(t, 1, banktest.Week, time.Hour, func(s shop) {
		s.place(3, "")
		testkit.Advance(30 * time.Minute)
		s.nodes.Crash(0)
		s.nodes.Add()
		testkit.Advance(29 * time.Minute)
		assert.Zero(s, s.credits("buyer"))
		testkit.Advance(3 * time.Minute)
		assert.Equal(s, []int{3, 0}, []int{s.credits("buyer"), s.credits("seller")})
		assert.Empty(s, s.parked(), "the handler sees the end of the policy before the call is parked")
	}, state.WithRetries(state.RetryPolicy{For: time.Hour, MaxDelay: time.Minute}))
}

// A call's time begins with its own first failure, not while it waits behind another, and again after an operator's retry.
func TestRetries_EndWithThePolicyOfTheMethod(t *testing.T) {
	byStatus := state.Index[banktest.Purchase, string]{Kind: bankpb.OrderGrainKind, Name: "status", Unique: true,
		Keys: func(p *banktest.Purchase) []string { return []string{p.Status} }}
	for name, option := range map[string]cluster.KindOption{
		"batched": state.BatchCommits(), "indexed": state.WithIndex(byStatus), "safe to repeat": state.SafeToRepeat(),
		"evicted": cluster.WithIdleTimeout(time.Second), "kind's policy": state.WithRetries(state.RetryPolicy{For: banktest.Week}),
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, 1, 80*time.Second, 0, func(s shop) {
				s.place(1, "")
				s.place(1, "")
				for _, release := range []func(context.Context, string) (bool, error){s.store.RetryParked, s.store.DropParked, s.store.RetryParked} {
					testkit.Advance(19 * time.Second)
					require.Empty(s, s.parked())
					testkit.Advance(6 * time.Second)
					require.Len(s, s.parked(), 1)
					assert.Equal(s, banktest.ErrProviderDown.Error(), s.parked()[0].Error)
					_, err := release(s.Context(), s.parked()[0].ID)
					require.NoError(s, err)
				}
				testkit.Advance(10 * time.Second)
				assert.Equal(s, 1, s.credits("seller"))
			}, state.WithRetries(state.RetryPolicy{For: 20 * time.Second, MaxDelay: 2 * time.Second}, bankpb.OrderGrainChargeMethod), option)
		})
	}
}

func TestRetryAfter(t *testing.T) {
	for name, opts := range map[string][]cluster.KindOption{
		"default": nil, "policy": {state.WithRetries(state.RetryPolicy{For: banktest.Week, MaxDelay: time.Second})},
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, 1, time.Second, 0, func(s shop) {
				s.cards.down = fmt.Errorf("charge: %w", state.RetryAfter(banktest.ErrProviderDown, 2*time.Minute))
				s.place(1, "")
				testkit.Advance(2 * time.Minute)
				assert.Zero(s, s.credits("seller"))
				testkit.Advance(3 * time.Second)
				assert.Equal(s, 1, s.credits("seller"))
			}, opts...)
		})
	}
}

func TestWithRetries_NamesTheFix(t *testing.T) {
	for want, option := range map[string]cluster.KindOption{
		"For must be positive":   state.WithRetries(state.RetryPolicy{}),
		"use at least a second":  state.WithRetries(state.RetryPolicy{For: banktest.Week, MaxDelay: 10}),
		`has no method "Charge"`: state.WithRetries(state.RetryPolicy{For: banktest.Week}, bankpb.AccountFeesGrainChargeFeeMethod, bankpb.OrderGrainChargeMethod),
	} {
		assert.ErrorContains(t, banktest.Accounts(banktest.Account{}, option)(memory.New())[0].Validate(), want)
	}
}

func TestAwait_RefusesChangesOutsideItsContinuation(t *testing.T) {
	for card, calls := range map[string]int{"change before": 0, "change after": 1} {
		runShop(t, 1, 0, 0, func(s shop) {
			_, err := bankpb.NewOrderGrainClient(s.client, "0").Charge(s.Context(), &bankpb.ChargeRequest{Card: card})
			require.ErrorContains(s, err, "make the change in the continuation")
			testkit.Advance(time.Second)
			assert.Equal(s, calls, s.cards.callsIn(s.cards.back, banktest.Week))
			s.place(1, card)
			testkit.Advance(5 * time.Second)
			stored, err := s.store.Load(s.Context(), bankpb.OrderGrainID("0"), actor.Token{})
			require.NoError(s, err)
			assert.Empty(s, stored.State)
			assert.Zero(s, s.credits("seller"))
		})
	}
}

func TestAwait_DoesNotBlockOrOutliveAnErasure(t *testing.T) {
	runShop(t, 1, 0, 0, func(s shop) {
		s.place(2, "")
		testkit.Advance(100 * time.Millisecond)
		s.place(1, "erase")
		testkit.Advance(time.Second)
		assert.Equal(s, 2, s.cards.callsIn(s.cards.back, banktest.Week))
		assert.Equal(s, 1, s.credits("seller"))
	})
}

// A patientBell awaits twice, and has no state.
type patientBell struct{ bell }

func (patientBell) Ring(ctx grain.Context, _ *emptypb.Empty) (*emptypb.Empty, error) {
	return grain.Await(ctx, func(context.Context) (int, error) { panic("broken") }, func(_ int, first error) (*emptypb.Empty, error) {
		return grain.Await(ctx, func(context.Context) (bool, error) {
			_, panicked := errors.AsType[*actor.PanicError](first)
			return panicked, nil
		}, func(panicked bool, _ error) (*emptypb.Empty, error) {
			if !panicked {
				return nil, errNegative
			}
			return nil, nil
		})
	})
}

func TestAwait_Chains(t *testing.T) {
	for _, opts := range [][]cluster.KindOption{nil, {state.Keep(memory.New(), state.Type[banktest.Purchase]{Manual: true})}, {state.Durable(memory.New(), state.Type[banktest.Purchase]{})}} {
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			reply, err := shoppb.NewBellGrainClient(c.Node(0).Cluster, "1").Ring(t.Context(), nil)
			require.NoError(t, err)
			assert.NotNil(t, reply)
		}, testkit.WithKinds(shoppb.NewBellKind(func() shoppb.BellGrain { return patientBell{} }, opts...)))
	}
}
