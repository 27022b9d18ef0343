package persistence_test

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A meteredStore counts activations, and the reminders that schedulers rewrite.
type meteredStore struct {
	*memory.Store

	loads, rewritten atomic.Int32
	beforeSettle     atomic.Pointer[func([]driver.Reminder)]
}

func (s *meteredStore) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	s.loads.Add(1)
	return s.Store.Load(ctx, id, token)
}

func (s *meteredStore) Settle(ctx context.Context, reminders []driver.Reminder) error {
	s.rewritten.Add(int32(len(reminders)))
	if f := s.beforeSettle.Load(); f != nil {
		(*f)(reminders)
	}
	return s.Store.Settle(ctx, reminders)
}

// A customStore has only the methods that any store has.
type customStore struct{ driver.Store }

func (s customStore) Base() driver.Store { return s }

// A stuckSchedule is a schedule for every minute, whose first call fails until outcome is replaced.
type stuckSchedule struct {
	banktest.Jobs

	outcome atomic.Pointer[error]
}

func runStuck(t *testing.T, base *memory.Store, store state.Store, retryFor time.Duration, f func(s *stuckSchedule)) {
	t.Helper()
	s := &stuckSchedule{Store: base, OnPlace: banktest.EveryMinute()}
	s.Work = func(context.Context, banktest.Attempt) error { return *s.outcome.Load() }
	s.failWith(banktest.ErrProviderDown)
	kinds := func(_ int, c *cluster.Config) *cluster.Config {
		durable := state.Durable(store, state.Type[banktest.Savings]{})
		retries := state.WithRetries(state.RetryPolicy{For: retryFor, MaxDelay: 5 * time.Second})
		return c.With(cluster.WithKinds(s.Kind(durable, retries, cluster.WithIdleTimeout(time.Second))))
	}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		s.T, s.Nodes = t, c
		s.Order("1", "set")
		f(s)
	}, testkit.WithConfig(kinds), testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func (s *stuckSchedule) failWith(err error) { s.outcome.Store(&err) }

func (s *stuckSchedule) restart() {
	s.Nodes.Leave(0)
	s.Nodes.Restart(0)
}

// calls returns the number of different calls that have been attempted.
func (s *stuckSchedule) calls() int {
	ids := map[string]bool{}
	for _, a := range s.Made() {
		ids[a.ID] = true
	}
	return len(ids)
}

// waitLong returns once the scheduler has put off its next look at the schedule by at least five minutes.
func (s *stuckSchedule) waitLong() {
	testkit.Advance(2 * time.Minute)
	s.Nodes.Skip(time.Hour)
	testkit.Advance(time.Minute + 5*time.Second)
	for slot := range 32 {
		due, err := s.Store.Due(s.Context(), slot, time.Now().Add(5*time.Minute), 1)
		require.NoError(s, err)
		require.Empty(s, due)
	}
	require.Equal(s, 1, s.calls())
}

func (s *stuckSchedule) operator() inspect.Database {
	return inspect.Of(s.Nodes.Node(0).Cluster).Databases()[0]
}

func TestSchedule_WaitsWithoutActivations_Slow(t *testing.T) {
	store := &meteredStore{Store: memory.New()}
	runStuck(t, store.Store, store, time.Second, func(s *stuckSchedule) {
		testkit.Advance(2 * time.Minute)
		require.Len(s, s.Parked(), 1)
		store.loads.Store(0)
		testkit.Advance(28 * time.Minute)
		store.rewritten.Store(0)
		testkit.Advance(30 * time.Minute)
		assert.Zero(s, store.loads.Load(), "activations")
		assert.LessOrEqual(s, store.rewritten.Load(), int32(3), "writes of the reminder in its second half hour")
	})
}

func TestSchedule_ContinuesPromptlyAfterALongWait_Slow(t *testing.T) {
	const parks, keepsFailing = time.Second, 24 * time.Hour
	dropAll := func(s *stuckSchedule) {
		n, err := s.operator().DropAll(s.Context(), []string{s.Made()[0].ID}, inspect.AnyWaiting)
		require.NoError(s, err)
		require.Equal(s, 1, n)
	}
	for name, tc := range map[string]struct {
		retryFor time.Duration
		custom   bool // the store cannot be searched
		end      func(s *stuckSchedule)
	}{
		"the call succeeds":            {keepsFailing, false, func(s *stuckSchedule) { s.failWith(nil) }},
		"its error is final":           {keepsFailing, false, func(s *stuckSchedule) { s.failWith(state.Final(banktest.ErrProviderDown)) }},
		"it is dropped while it fails": {keepsFailing, false, dropAll},
		"it is dropped while parked":   {parks, false, dropAll},
		"it is dropped from any store": {parks, true, dropAll},
		"it succeeds after a restart":  {keepsFailing, false, func(s *stuckSchedule) { s.restart(); s.failWith(nil) }},
	} {
		t.Run(name, func(t *testing.T) {
			base := memory.New()
			store := state.Store(base)
			if tc.custom {
				store = customStore{base}
			}
			runStuck(t, base, store, tc.retryFor, func(s *stuckSchedule) {
				s.waitLong()
				tc.end(s)
				testkit.Advance(20 * time.Second)
				assert.Greater(s, s.calls(), 1)
			})
		})
	}
}

// Nothing wakes a schedule whose call the application has deleted.
func TestSchedule_NoticesADeletedCallInAThirdOfItsWait(t *testing.T) {
	store := memory.New()
	runStuck(t, store, store, time.Second, func(s *stuckSchedule) {
		s.waitLong()
		_, err := store.DropParked(s.Context(), s.Made()[0].ID)
		require.NoError(s, err)
		testkit.Advance(21 * time.Minute)
		assert.Equal(s, 2, s.calls())
	})
}

func TestSchedule_CallIsDroppedWhileItsSchedulerPostponesIt(t *testing.T) {
	store := &meteredStore{Store: memory.New()}
	runStuck(t, store.Store, store, time.Second, func(s *stuckSchedule) {
		s.waitLong()
		var dropped atomic.Bool
		drop := func([]driver.Reminder) {
			if dropped.CompareAndSwap(false, true) {
				_, err := s.operator().DropAll(s.Context(), []string{s.Made()[0].ID}, inspect.OnlyParked)
				assert.NoError(s, err)
			}
		}
		store.beforeSettle.Store(&drop)
		for !dropped.Load() {
			testkit.Advance(10 * time.Second)
		}
		testkit.Advance(5 * time.Second)
		assert.Equal(s, 2, s.calls())
	})
}

func TestUnschedule_StopsAFailingCallAfterARestart(t *testing.T) {
	store := memory.New()
	runStuck(t, store, store, time.Hour, func(s *stuckSchedule) {
		testkit.Advance(10 * time.Second)
		s.restart()
		testkit.Advance(10 * time.Second)
		s.Order("1", "cancel")
		attempts := len(s.Made())
		testkit.Advance(3 * time.Minute)
		assert.Len(s, s.Made(), attempts)
	})
}

// The first call awaits while a request erases the grain. That request or the next sets the schedule from the same time again.
func TestSchedule_IsNewAfterItsCallWasErased(t *testing.T) {
	for _, every := range []time.Duration{0, time.Hour} {
		for _, commands := range [][]string{{"erase and set"}, {"erase", "set"}} {
			first := sync.OnceValue(time.Now)
			j := &banktest.Jobs{Work: banktest.Taking(10 * time.Second), OnPlace: func(ctx grain.Context, command *bankpb.ChargeRequest) error {
				if command.GetCard() != "set" {
					state.Erase(ctx)
				}
				if command.GetCard() == "erase" {
					return nil
				}
				return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, nil, first(), every)
			}}
			j.Run(t, 1, func() {
				j.Order("1", "set")
				testkit.Advance(5 * time.Second)
				j.Pause(bankpb.OrderGrainChargeMethod.Name(), time.Now())
				j.Order("1", commands...)
				testkit.Advance(time.Minute)
				j.Pause(bankpb.OrderGrainChargeMethod.Name(), time.Time{})
				testkit.Advance(time.Minute)
				assert.Len(j, j.Saved("1").Steps, 1, "calls of the new schedule, every %v, after %q", every, commands)
			})
		}
	}
}
