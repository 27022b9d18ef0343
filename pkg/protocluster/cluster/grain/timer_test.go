package grain_test

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"sync/atomic"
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
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A ticker is a durable account that runs a test's functions, and counts its ticks.
type ticker struct {
	*testing.T

	cluster              *testkit.Cluster
	store                *memory.Store
	method               atomic.Pointer[func(grain.Context)]
	ticks, logged, stuck atomic.Int32
}

func runTicker(t *testing.T, f func(k *ticker), opts ...cluster.KindOption) {
	t.Helper()
	k := &ticker{store: memory.New()}
	kinds := banktest.Accounts(banktest.Account{Before: func(ctx grain.Context, _ *bankpb.TransferRequest) error {
		(*k.method.Load())(ctx)
		return nil
	}}, opts...)(k.store)
	onlyMethods := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			if call.Method == "" {
				return nil, errors.New("not a method")
			}
			return next(ctx, call)
		}
	}
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		k.T = t
		k.cluster = c
		c.Add(cluster.WithIncomingFilters(onlyMethods))
		f(k)
	}, testkit.WithKinds(kinds...), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(k, nil))))
}

func (k *ticker) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "a tick failed") && strings.Contains(string(line), banktest.ErrProviderDown.Error()) {
		k.logged.Add(1)
	}
	if strings.Contains(string(line), "for over a minute") && strings.Contains(string(line), "/ada") {
		k.stuck.Add(1)
	}
	return len(line), nil
}

func (k *ticker) call(method func(grain.Context)) error {
	k.method.Store(&method)
	_, err := bankpb.NewAccountGrainClient(k.cluster.Node(0).Cluster, "ada").Transfer(within(k, time.Hour), nil)
	return err
}

func (k *ticker) everySecond(tick func(grain.Context) error) (stop func()) {
	require.NoError(k, k.call(func(ctx grain.Context) {
		var err error
		stop, err = grain.Every(ctx, time.Second, func(ctx grain.Context) error {
			k.ticks.Add(1)
			return tick(ctx)
		})
		assert.NoError(k, err)
	}))
	return stop
}

func (k *ticker) ticksIn(d time.Duration) int {
	before := k.ticks.Load()
	testkit.Advance(d)
	return int(k.ticks.Load() - before)
}

// savedCents returns the balance that a new instance loads.
func (k *ticker) savedCents() (cents int) {
	require.Error(k, k.call(func(grain.Context) { panic("restart") }))
	require.NoError(k, k.call(func(ctx grain.Context) { cents = int(state.Of[banktest.Savings](ctx).Cents) }))
	return cents
}

func blocking(d time.Duration) func(grain.Context) error {
	return func(grain.Context) error {
		<-time.After(d)
		return nil
	}
}

func awaiting(d time.Duration, then func(grain.Context) error) func(grain.Context) error {
	return func(ctx grain.Context) error { return banktest.Slowly(ctx, d, func() error { return then(ctx) }) }
}

func TestEvery_KeepsItsRateWithoutOverlapping(t *testing.T) {
	for name, row := range map[string]struct {
		tick func(grain.Context) error
		want int
	}{
		"quick":    {blocking(400 * time.Millisecond), 30},
		"slow":     {blocking(2500 * time.Millisecond), 10},
		"awaiting": {awaiting(2500*time.Millisecond, banktest.AddCharge), 10},
	} {
		t.Run(name, func(t *testing.T) {
			runTicker(t, func(k *ticker) {
				stop := k.everySecond(row.tick)
				assert.Equal(k, row.want, k.ticksIn(30*time.Second))
				stop()
				stop()
				assert.Zero(k, k.ticksIn(10*time.Second))
			})
		})
	}
}

func TestEvery_TicksOnceAfterAStallWithAFullMailbox(t *testing.T) {
	runTicker(t, func(k *ticker) {
		k.everySecond(banktest.AddCharge)
		require.NoError(k, k.call(func(ctx grain.Context) {
			for range 10 {
				ctx.Send(ctx.Self(), "filler")
			}
			<-time.After(61500 * time.Millisecond)
		}))
		testkit.Advance(time.Millisecond)
		assert.EqualValues(k, 1, k.ticks.Load())
		assert.Equal(k, 5, k.ticksIn(5*time.Second))
	}, func(k *cluster.Kind) { k.Props = k.Props.With(actor.WithMailboxLimit(2)) })
}

func TestEvery_SavesOnlyTicksThatSucceed(t *testing.T) {
	for _, awaits := range []bool{false, true} {
		runTicker(t, func(k *ticker) {
			tick := func(ctx grain.Context) error {
				state.Of[banktest.Savings](ctx).Cents++
				if k.ticks.Load()%3 == 0 {
					return banktest.ErrProviderDown
				}
				return nil
			}
			if awaits {
				tick = awaiting(time.Millisecond, tick)
			}
			k.everySecond(tick)
			assert.Equal(k, 10, k.ticksIn(10500*time.Millisecond))
			assert.EqualValues(k, 1, k.logged.Load(), "one warning in ten seconds")
			assert.Equal(k, 7, k.savedCents())
		})
	}
}

func TestEvery_WritesNothingWithoutAChange(t *testing.T) {
	runTicker(t, func(k *ticker) {
		k.everySecond(blocking(0))
		k.store.Down(errors.New("a save would end the activation"))
		assert.Equal(k, 20, k.ticksIn(20*time.Second))
		k.store.Up()
	})
}

func TestEvery_DropsAQueuedTickWhenItEnds(t *testing.T) {
	for name, end := range map[string]func(ctx grain.Context, stop func()){
		"stop":         func(_ grain.Context, stop func()) { stop() },
		"restart":      func(grain.Context, func()) { panic("restart") },
		"deactivation": func(ctx grain.Context, _ func()) { ctx.Stop(ctx.Self()) },
	} {
		t.Run(name, func(t *testing.T) {
			runTicker(t, func(k *ticker) {
				stop := k.everySecond(banktest.AddCharge)
				_ = k.call(func(ctx grain.Context) {
					<-time.After(1500 * time.Millisecond)
					end(ctx, stop)
				})
				testkit.Advance(10 * time.Second)
				assert.Zero(k, k.ticks.Load())
			})
		})
	}
}

func TestEvery_DoesNotKeepAnIdleGrainActive(t *testing.T) {
	for name, tick := range map[string]func(grain.Context) error{
		"quick":           blocking(0),
		"always running":  blocking(1999 * time.Millisecond),
		"always saving":   banktest.AddCharge,
		"always awaiting": awaiting(1999*time.Millisecond, blocking(0)),
	} {
		t.Run(name, func(t *testing.T) {
			runTicker(t, func(k *ticker) {
				k.everySecond(tick)
				k.store.Slow(1300 * time.Millisecond)
				assert.GreaterOrEqual(k, k.ticksIn(15*time.Second), 5)
				assert.Zero(k, k.ticksIn(time.Minute))
				k.store.Slow(0)
			}, cluster.WithIdleTimeout(10500*time.Millisecond))
		})
	}
}

func TestEvery_OverlappingTimersDoNotDelayEviction(t *testing.T) {
	runTicker(t, func(k *ticker) {
		for range 2 {
			k.everySecond(awaiting(19500*time.Millisecond, banktest.AddCharge))
			testkit.Advance(7 * time.Second)
		}
		testkit.Advance(4 * time.Second)
		began := time.Now()
		require.NoError(k, k.call(func(grain.Context) {}))
		assert.Less(k, time.Since(began), time.Second)
		assert.Zero(k, k.ticksIn(time.Minute))
	}, cluster.WithIdleTimeout(10*time.Second))
}

func TestEvery_DoesNotHoldUpAMove(t *testing.T) {
	runTicker(t, func(k *ticker) {
		k.everySecond(awaiting(time.Minute, banktest.AddCharge))
		require.Equal(k, 1, k.ticksIn(2*time.Second))
		began := time.Now()
		k.cluster.Add()
		k.cluster.Leave(0)
		assert.Less(k, time.Since(began), 3*time.Second)
		assert.Zero(k, k.ticksIn(2*time.Minute))
	})
}

func TestEvery_RejectsMisuse(t *testing.T) {
	runTicker(t, func(k *ticker) {
		var kept grain.Context
		require.NoError(k, k.call(func(ctx grain.Context) {
			kept = ctx
			for _, interval := range []time.Duration{-time.Second, 0, 50} {
				_, err := grain.Every(ctx, interval, banktest.AddCharge)
				assert.ErrorContains(k, err, "at least a millisecond")
			}
			_, err := grain.Every(ctx, time.Second, nil)
			assert.ErrorContains(k, err, "nil")
		}))
		_, err := grain.Every(kept, time.Second, banktest.AddCharge)
		assert.ErrorContains(k, err, "another goroutine")
	})
}

func TestEvery_ReportsAStuckTickOnce(t *testing.T) {
	for takes, want := range map[time.Duration]int32{50 * time.Second: 0, 200 * time.Second: 1} {
		for _, tick := range []func(grain.Context) error{blocking(takes), awaiting(takes, blocking(0))} {
			runTicker(t, func(k *ticker) {
				stop := k.everySecond(tick)
				testkit.Advance(190 * time.Second)
				stop()
				testkit.Advance(time.Minute)
				assert.Equal(k, want, k.stuck.Load(), "warnings about a tick of %v", takes)
			})
		}
	}
}

// A busyStore completes 50 saves a second.
type busyStore struct {
	*memory.Store

	turn chan struct{}
}

func (s *busyStore) Save(ctx context.Context, c *driver.Change) error {
	select {
	case s.turn <- struct{}{}:
		<-time.After(20 * time.Millisecond)
		<-s.turn
		return s.Store.Save(ctx, c)
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestEvery_IsNotThrottledForAnotherTimersSaves(t *testing.T) {
	var ticks atomic.Int32
	save := func(ctx grain.Context) error { state.Of[banktest.Savings](ctx).Cents++; return nil }
	store := &busyStore{Store: memory.New()}
	kinds := banktest.Accounts(banktest.Account{Before: func(ctx grain.Context, _ *bankpb.TransferRequest) (err error) {
		switch ctx.Identity().Identity {
		case "0":
			_, err = grain.Every(ctx, 50*time.Millisecond, func(grain.Context) error { ticks.Add(1); return nil })
		case "1":
			_, err = grain.Every(ctx, time.Second, save)
		}
		return errors.Join(err, save(ctx))
	}})(store)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		store.turn = make(chan struct{}, 1)
		ctx := within(t, 25*time.Second)
		for i := range 95 {
			go func() {
				for again := true; again; again = i > 1 && ctx.Err() == nil { // these keep the store busy
					_, _ = bankpb.NewAccountGrainClient(c.Node(0).Cluster, strconv.Itoa(i)).Transfer(ctx, nil)
					<-time.After(10 * time.Millisecond)
				}
			}()
			testkit.Advance(30 * time.Millisecond)
		}
		testkit.Advance(12 * time.Second)
		ticks.Store(0)
		testkit.Advance(5 * time.Second)
		assert.InDelta(t, 100, ticks.Load(), 5)
		testkit.Advance(15 * time.Second)
	}, testkit.WithKinds(kinds...), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}
