package grain_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// lapse stalls the members for long enough that their leases lapse, but none is removed.
func lapse(c *testkit.Cluster, members int) {
	for i := range members {
		c.Pause(i)
	}
	testkit.Advance(1500 * time.Millisecond)
	for i := range members {
		c.Resume(i)
	}
}

func TestAwait_RunsAgainAfterALapse(t *testing.T) {
	for name, durable := range map[string]func() cluster.KindOption{
		"durable": durablePurchase,
		"edition": func() cluster.KindOption { return state.Edition2026.Durable(memory.New(), state.Type[purchase]{}) },
	} {
		for _, how := range []string{"posted", "scheduled", "direct"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				s := &slowShop{takes: 5 * time.Second}
				testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
					defer s.charge(t, c.AddClient().Cluster, how)()
					testkit.Advance(3 * time.Second)
					require.EqualValues(t, slowOrders, s.started.Load())
					lapse(c, 3)
					testkit.Advance(10 * time.Second)
					assert.Greater(t, s.started.Load(), int64(slowOrders), "no work was canceled")
					assert.EqualValues(t, slowOrders, s.paid.Load())
					assert.Zero(t, s.failed.Load(), "failed attempts")
				}, s.options(partition.New(), durable())...)
			})
		}
	}
}

// A checkingOrder has work that ignores a lapse, and a continuation that doesn't.
type checkingOrder struct{ bankpb.OrderGrain }

func (checkingOrder) Charge(ctx grain.Context, _ *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	return grain.Await(ctx, func(ctx context.Context) (bool, error) {
		return true, taking(5*time.Second)(context.WithoutCancel(ctx), attempt{})
	}, func(bool, error) (*emptypb.Empty, error) {
		s := state.Of[savings](ctx)
		s.Steps = append(s.Steps, "charged")
		return nil, ctx.Err()
	})
}

func TestAwait_RetriesARequestWhoseContinuationFailsAfterALapse(t *testing.T) {
	timeout := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			return next(ctx, call)
		}
	}
	detach := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			return next(context.WithoutCancel(ctx), call)
		}
	}
	for name, filters := range map[string][]cluster.Filter{"no filter": nil, "a timeout": {timeout}, "no cancellation": {detach}} {
		t.Run(name, func(t *testing.T) {
			store := memory.New()
			kind := bankpb.NewOrderKind(func() bankpb.OrderGrain { return checkingOrder{} }, state.Edition2026.Durable(store, state.Type[savings]{}))
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				client, result := bankpb.NewOrderGrainClient(c.AddClient().Cluster, "1"), make(chan error, 1)
				go func() {
					_, err := client.Charge(ctx, nil)
					result <- err
				}()
				testkit.Advance(3 * time.Second)
				lapse(c, 3)
				require.NoError(t, <-result)
				assert.Equal(t, []string{"charged"}, storedSavings(t, store, bankpb.OrderGrainID("1")).Steps)
			}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()),
				testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config { return c.With(cluster.WithIncomingFilters(filters...)) }))
		})
	}
}

func TestAwait_KeepsWorkThatSucceedsDespiteALapse(t *testing.T) {
	j := &jobs{work: func(ctx context.Context, a attempt) error {
		return taking(5*time.Second)(context.WithoutCancel(ctx), a)
	}}
	j.run(t, 3, func() {
		for i := range 6 {
			j.order(strconv.Itoa(i), "visa")
		}
		testkit.Advance(time.Second)
		lapse(j.nodes, 3)
		testkit.Advance(20 * time.Second)
		assert.Len(j, j.made(), 6)
		assert.Len(j, j.allSaved(), 6)
	})
}

// Nothing would retry a one-way message, so only its continuation can deal with the cancellation.
func TestAwait_ContinuesAOneWayMessageAfterALapse(t *testing.T) {
	s := &slowShop{takes: 5 * time.Second}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		s.charge(t, c.AddClient().Cluster, "one-way")()
		testkit.Advance(time.Second)
		lapse(c, 3)
		testkit.Advance(10 * time.Second)
		assert.Positive(t, s.failed.Load())
		assert.EqualValues(t, slowOrders, s.paid.Load()+s.failed.Load())
	}, s.options(partition.New(), durablePurchase())...)
}

// A blockingJob is a job whose Charge method does its work without Await.
type blockingJob struct{ job }

func (j blockingJob) Charge(ctx grain.Context, r *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	a := attempt{identity: ctx.Identity().Identity, card: r.GetCard(), id: state.MessageID(ctx), failingFor: state.FailingFor(ctx)}
	j.mu.Lock()
	j.attempts = append(j.attempts, a)
	j.mu.Unlock()
	err := j.work(ctx, a)
	s := state.Of[savings](ctx)
	s.Steps = append(s.Steps, a.card)
	return nil, err
}

func (j *jobs) runBlocking(t *testing.T, members int, f func(), opts ...cluster.KindOption) {
	t.Helper()
	j.store = memory.New()
	opts = append([]cluster.KindOption{state.Edition2026.Durable(j.store, state.Type[savings]{})}, opts...)
	j.runKind(t, members, f, bankpb.NewOrderKind(func() bankpb.OrderGrain { return blockingJob{job{jobs: j}} }, opts...))
}

// allSaved returns the cards of the charges that have been saved.
func (j *jobs) allSaved() (cards []string) {
	j.Helper()
	page, err := state.List(j.Context(), j.store, bankpb.OrderGrainKind, state.Type[savings]{}, state.Paging{})
	require.NoError(j, err)
	for _, item := range page.Items {
		cards = append(cards, item.State.Steps...)
	}
	return cards
}

func TestPost_ErrorAfterALapseIsNoFailure(t *testing.T) {
	for name, wrap := range map[string]func(error) error{
		"unrelated": func(err error) error { return fmt.Errorf("the provider failed: %v", err) }, //nolint:errorlint // hides the cause
		"final":     state.Final,
	} {
		t.Run(name, func(t *testing.T) {
			j := &jobs{work: func(ctx context.Context, a attempt) error {
				if err := taking(5*time.Second)(ctx, a); err != nil {
					return wrap(err)
				}
				return nil
			}}
			j.runBlocking(t, 3, func() {
				for i := range 6 {
					j.order(strconv.Itoa(i), "visa")
				}
				testkit.Advance(time.Second)
				lapse(j.nodes, 3)
				testkit.Advance(10 * time.Second)
				assert.Greater(j, len(j.made()), 6, "no handler was canceled")
				assert.Len(j, j.allSaved(), 6)
				for _, a := range j.made() {
					assert.Zero(j, a.failingFor)
				}
			})
		})
	}
}

// Another run would repeat the changes, so the call must be neither parked nor redelivered.
func TestSchedule_FinalStandsAfterALapseIfChangesAreKept(t *testing.T) {
	for name, tc := range map[string]struct {
		option func(state.Store, state.Type[savings]) cluster.KindOption
		saves  bool
	}{
		"saved, with an edition": {func(s state.Store, typ state.Type[savings]) cluster.KindOption {
			return state.Edition2026.Durable(s, typ)
		}, true},
		"saved":      {func(s state.Store, typ state.Type[savings]) cluster.KindOption { return state.Durable(s, typ) }, true},
		"not undone": {func(s state.Store, typ state.Type[savings]) cluster.KindOption { return state.Keep(s, typ) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			j := &jobs{store: memory.New(), place: everyMinute(), work: func(ctx context.Context, a attempt) error {
				if state.Of[savings](ctx).Cents++; tc.saves {
					assert.NoError(t, state.Save(ctx))
				}
				_ = taking(5*time.Second)(context.WithoutCancel(ctx), a)
				return state.Final(errProviderDown)
			}}
			j.runKind(t, 3, func() {
				j.order("1", "set")
				testkit.Advance(2 * time.Second)
				lapse(j.nodes, 3)
				testkit.Advance(150 * time.Second)
				assert.EqualValues(j, 3, j.saved("1").Cents)
				assert.Empty(j, j.parked())
			}, bankpb.NewOrderKind(func() bankpb.OrderGrain { return blockingJob{job{jobs: j}} }, tc.option(j.store, state.Type[savings]{})))
		})
	}
}

// drop drops the call of a as an operator does.
func (j *jobs) drop(a attempt) {
	j.Helper()
	n, err := j.store.Inspect(bridge.Key{}, j.store).DropAll(j.Context(), []string{a.id}, inspect.AnyWaiting)
	require.NoError(j, err)
	require.Equal(j, 1, n)
}

// hanging is work that hides its cancellation. It takes an hour for the card "stuck", and no time for any other.
func hanging(ctx context.Context, a attempt) error {
	if a.card == "stuck" {
		_ = taking(time.Hour)(ctx, a)
	}
	return nil
}

func TestDrop_CancelsARunningCall(t *testing.T) {
	for name, run := range map[string]func(*jobs, *testing.T, int, func(), ...cluster.KindOption){
		"awaits": (*jobs).run, "blocks": (*jobs).runBlocking,
	} {
		t.Run(name+"/its successor runs", func(t *testing.T) {
			j := &jobs{work: hanging, place: func(ctx grain.Context, next *bankpb.ChargeRequest) error {
				self := bankpb.OrderGrainSelf(ctx)
				return errors.Join(self.PostCharge(ctx, &bankpb.ChargeRequest{Card: "stuck"}), self.PostCharge(ctx, next))
			}}
			run(j, t, 2, func() {
				j.order("1", "next")
				testkit.Advance(10 * time.Second)
				require.Len(j, j.made(), 1)
				j.drop(j.made()[0])
				testkit.Advance(2 * time.Second)
				assert.Equal(j, []string{"next"}, j.allSaved())
				testkit.Advance(time.Minute)
				assert.Len(j, j.made(), 2)
			})
		})
		t.Run(name+"/its place is free", func(t *testing.T) {
			j := &jobs{work: hanging}
			run(j, t, 2, func() {
				j.order("1", "stuck")
				testkit.Advance(5 * time.Second)
				j.order("2", "next")
				testkit.Advance(30 * time.Second)
				require.Len(j, j.made(), 1)
				j.drop(j.made()[0])
				testkit.Advance(4 * time.Second)
				assert.Equal(j, []string{"next"}, j.allSaved())
				testkit.Advance(time.Minute)
				assert.Len(j, j.made(), 2)
			}, state.WithLimit(state.Limit{InProgress: 1}, "Charge"))
		})
	}
}

func TestDrop_ReachesEachOfManyRunningCalls(t *testing.T) {
	const calls = 1200
	j := &jobs{work: hanging}
	j.run(t, 1, func() {
		for i := range calls {
			j.order(strconv.Itoa(i), "stuck")
		}
		testkit.Advance(5 * time.Second)
		require.Len(j, j.made(), calls)
		for _, a := range j.made()[1:] {
			j.drop(a)
		}
		testkit.Advance(4 * time.Second)
		j.mu.Lock()
		defer j.mu.Unlock()
		assert.Equal(j, 1, j.running)
	})
}

func TestDrop_IsNotConfusedWithACanceledSchedule(t *testing.T) {
	j := &jobs{work: taking(10 * time.Second), place: func(ctx grain.Context, r *bankpb.ChargeRequest) error {
		if r.GetCard() == "cancel" {
			return bankpb.OrderGrainSelf(ctx).UnscheduleCharge(ctx, nil)
		}
		return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, nil, time.Now(), time.Minute)
	}}
	j.run(t, 1, func() {
		j.order("1", "schedule")
		testkit.Advance(4 * time.Second)
		require.Len(j, j.made(), 1)
		j.order("1", "cancel")
		testkit.Advance(10 * time.Second)
		assert.Len(j, j.allSaved(), 1)
	})
}
