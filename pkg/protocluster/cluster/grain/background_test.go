package grain_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/internal/quick"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An attempt is one run of a job's work.
type attempt struct {
	identity, card, id, member string
	began, scheduledFor        time.Time
	failingFor                 time.Duration
}

// jobs runs orders of an edition, whose Charge method awaits work. Place calls place, or else posts Charge.
type jobs struct {
	*testing.T

	work  func(ctx context.Context, a attempt) error
	place func(ctx grain.Context, charge *bankpb.ChargeRequest) error
	store *memory.Store
	nodes *testkit.Cluster

	warmsUp bool // each activation stashes its first call for a moment

	mu                   sync.Mutex
	attempts             []attempt
	running, mostRunning int
}

type job struct {
	bankpb.OrderGrain
	*jobs

	warm *bool
}

func (j job) Place(ctx grain.Context, r *bankpb.PlaceRequest) (*emptypb.Empty, error) {
	if j.place != nil {
		return nil, j.place(ctx, &bankpb.ChargeRequest{Card: r.GetCard()})
	}
	return nil, bankpb.OrderGrainSelf(ctx).PostCharge(ctx, &bankpb.ChargeRequest{Card: r.GetCard()})
}

func (j job) Charge(ctx grain.Context, r *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	if r.GetCard() == "stash" || j.warmsUp && !*j.warm {
		if ctx.Stash(); j.warmsUp {
			*j.warm = true
			ctx.UnstashAll()
		}
		return nil, grain.ErrLater
	}
	id, _ := cluster.IdentityOf(ctx)
	a := attempt{identity: id.Identity, card: r.GetCard(), member: ctx.Self().Address, began: time.Now()}
	return grain.Await(ctx, func(ctx context.Context) (bool, error) {
		a.id, a.scheduledFor, a.failingFor = state.MessageID(ctx), state.ScheduledFor(ctx), state.FailingFor(ctx)
		j.mu.Lock()
		j.attempts, j.running = append(j.attempts, a), j.running+1
		j.mostRunning = max(j.mostRunning, j.running)
		j.mu.Unlock()
		defer func() {
			j.mu.Lock()
			defer j.mu.Unlock()
			j.running--
		}()
		return true, j.work(ctx, a)
	}, func(_ bool, err error) (*emptypb.Empty, error) {
		s := state.Of[savings](ctx)
		s.Steps = append(s.Steps, a.card)
		return nil, err
	})
}

func (job) Remind(ctx grain.Context, _ *emptypb.Empty) (*emptypb.Empty, error) {
	return nil, addCharge(ctx)
}

// taking returns work that succeeds after d.
func taking(d time.Duration) func(context.Context, attempt) error {
	return func(ctx context.Context, _ attempt) error {
		select {
		case <-time.After(d):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (j *jobs) kind(opts ...cluster.KindOption) cluster.Kind {
	return bankpb.NewOrderKind(func() bankpb.OrderGrain { return job{jobs: j, warm: new(bool)} }, opts...)
}

func (j *jobs) run(t *testing.T, members int, f func(), opts ...cluster.KindOption) {
	t.Helper()
	j.store = memory.New()
	j.runKind(t, members, f, j.kind(append([]cluster.KindOption{state.Edition2026.Durable(j.store, state.Type[savings]{})}, opts...)...))
}

func (j *jobs) runKind(t *testing.T, members int, f func(), kind cluster.Kind) {
	t.Helper()
	testkit.Run(t, members, func(t *testing.T, c *testkit.Cluster) {
		j.T, j.nodes = t, c
		f()
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

// order calls Place for each card.
func (j *jobs) order(identity string, cards ...string) {
	j.Helper()
	for _, card := range cards {
		_, err := bankpb.NewOrderGrainClient(j.nodes.Node(0).Cluster, identity).Place(j.Context(), &bankpb.PlaceRequest{Card: card})
		require.NoError(j, err)
	}
}

func (j *jobs) made() []attempt {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.attempts)
}

func (j *jobs) saved(identity string) savings {
	j.Helper()
	return storedSavings(j.T, j.store, bankpb.OrderGrainID(identity))
}

func (j *jobs) parked() []driver.Message {
	j.Helper()
	parked, err := j.store.Parked(j.Context(), 1000)
	require.NoError(j, err)
	return parked
}

func (j *jobs) pause(method string, since time.Time) {
	j.Helper()
	require.NoError(j, j.store.SetPause(j.Context(), driver.Pause{Kind: bankpb.OrderGrainKind, Method: method, Since: since}))
	testkit.Advance(time.Second)
}

func limit(inProgress int, perSecond float64) cluster.KindOption {
	return state.WithLimit(state.Limit{InProgress: inProgress, PerSecond: perSecond}, bankpb.OrderGrainChargeMethod)
}

func TestWithLimit_HoldsForTheWholeCluster(t *testing.T) {
	byStep := state.Index[savings, string]{Kind: bankpb.OrderGrainKind, Name: "step", Keys: func(s *savings) []string { return s.Steps }}
	for name, option := range map[string]cluster.KindOption{
		"batched": state.BatchCommits(), "indexed": state.WithIndex(byStep), "safe to repeat": state.SafeToRepeat(),
		"evicted": cluster.WithIdleTimeout(time.Second), "few active": cluster.WithMaxActive(5), "eventual": cluster.Eventual(),
		"retries": state.WithRetries(state.RetryPolicy{For: time.Hour}), "continued": state.ContinueSchedules(), "grouped": groups(2),
	} {
		t.Run(name, func(t *testing.T) {
			j := &jobs{work: taking(time.Second)}
			j.run(t, 3, func() {
				for i := range 30 {
					j.order(strconv.Itoa(i), "a", "b")
				}
				testkit.Advance(23 * time.Second) // 90% of three per second, and a second to begin
				for i := range 30 {
					assert.Equal(j, []string{"a", "b"}, j.saved(strconv.Itoa(i)).Steps)
				}
				assert.Len(j, j.made(), 60)
				assert.Equal(j, 3, j.mostRunning)
			}, limit(3, 100), option)
		})
	}
}

func TestWithLimit_OneSenderUsesTheRate(t *testing.T) {
	j := &jobs{work: taking(time.Millisecond)}
	j.run(t, 2, func() {
		var cards []string
		for i := range 200 {
			cards = append(cards, strconv.Itoa(i))
		}
		j.order("1", cards...)
		testkit.Advance(12 * time.Second)
		require.Equal(j, cards, j.saved("1").Steps)
		made := j.made()
		assert.WithinRange(j, made[199].began, made[0].began.Add(199*50*time.Millisecond), made[0].began.Add(11*time.Second))
	}, limit(0, 20))
}

func TestWithLimit_DelaysNoOtherMethod(t *testing.T) {
	j := &jobs{work: taking(time.Hour), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		to := bankpb.NewOrderGrainClient(ctx.Cluster(), "busy")
		if charge.GetCard() == "" {
			return to.PostRemind(ctx, nil)
		}
		return to.PostCharge(ctx, charge)
	}}
	j.run(t, 1, func() {
		for i := range 100 {
			j.order(strconv.Itoa(i), "card")
		}
		j.order("99", "") // it is behind its sender's charge
		j.order("other", "")
		testkit.Advance(2 * time.Second)
		assert.EqualValues(j, 1, j.saved("busy").Cents)
		assert.Len(j, j.made(), 1)
	}, limit(1, 0))
}

func TestWithLimit_SurvivesItsDispatcher(t *testing.T) {
	for lost := range 3 {
		j := &jobs{work: taking(30 * time.Second)}
		j.run(t, 3, func() {
			for i := range 12 {
				j.order(strconv.Itoa(i), "a")
			}
			testkit.Advance(10 * time.Second)
			j.nodes.Leave(lost)
			testkit.Advance(3 * time.Minute)
			for i := range 12 {
				assert.Equal(j, []string{"a"}, j.saved(strconv.Itoa(i)).Steps)
			}
			assert.Equal(j, 4, j.mostRunning)
		}, limit(4, 0))
	}
}

// Retries go to the back of the queue.
func TestWithLimit_FailingCallsTakeTurnsWithOthers(t *testing.T) {
	j := &jobs{work: func(_ context.Context, a attempt) error {
		if a.card == "down" {
			return errProviderDown
		}
		return nil
	}}
	j.run(t, 1, func() {
		for i := range 300 {
			j.order(strconv.Itoa(i), "down")
		}
		testkit.Advance(time.Second)
		j.order("healthy", "fine")
		testkit.Advance(155 * time.Second)
		assert.Len(j, j.saved("healthy").Steps, 1)
		testkit.Advance(15 * time.Minute)
		assert.Len(j, j.parked(), 300)
	}, limit(0, 2), state.WithRetries(state.RetryPolicy{For: 2 * time.Second}))
}

func TestWithLimit_KeepsTheOrderForHours(t *testing.T) {
	quick.Skip(t, "simulates hours of a cluster")
	j := &jobs{work: taking(50 * time.Minute)}
	j.run(t, 1, func() {
		for i := range 4 {
			j.order(strconv.Itoa(i), strconv.Itoa(i))
			testkit.Advance(25 * time.Minute)
		}
		testkit.Advance(55 * time.Minute)
		require.Len(j, j.made(), 4)
		assert.True(j, slices.IsSortedFunc(j.made(), func(a, b attempt) int { return strings.Compare(a.card, b.card) }))
	}, limit(1, 0))
}

// Half of the calls are canceled while they wait, and must not use a turn.
func TestWithLimit_OnlyAnAttemptUsesATurn(t *testing.T) {
	quick.Skip(t, "simulates hours of a cluster")
	for interval, calls := range map[time.Duration]int{time.Minute: 70, time.Hour: 3} {
		t.Run(interval.String(), func(t *testing.T) {
			j := &jobs{work: taking(time.Second), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
				if charge.GetCard() == "cancel" {
					return bankpb.OrderGrainSelf(ctx).UnscheduleCharge(ctx, &bankpb.ChargeRequest{Card: "card"})
				}
				return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, charge, time.Now().Add(5*time.Second), 0)
			}}
			j.run(t, 1, func() {
				for i := range calls {
					j.order(fmt.Sprint("kept", i), "card")
					j.order(fmt.Sprint("canceled", i), "card")
				}
				testkit.Advance(30 * time.Second)
				for i := range calls {
					j.order(fmt.Sprint("canceled", i), "cancel")
				}
				if strings.HasPrefix(j.made()[0].identity, "canceled") { // too late
					calls++
				}
				testkit.Advance(time.Duration(calls-1) * interval)
				made := j.made()
				require.Len(j, made, calls)
				for i := range calls - 1 {
					assert.InDelta(j, interval, made[i+1].began.Sub(made[i].began), float64(time.Second), "after call %d", i)
				}
			}, limit(0, 1/interval.Seconds()))
		})
	}
}

// If the answer to a turn is lost, the repeat finds that the call is gone. The turn was used nevertheless.
func TestWithLimit_ALostAnswerUsesATurn(t *testing.T) {
	j := &jobs{work: taking(2 * time.Second)}
	j.run(t, 2, func() {
		leader := j.nodes.Node(0).View().Hosts(bankpb.OrderGrainKind)[0].ID
		for i, posted := 0, 0; posted < 2; i++ {
			host, _ := j.nodes.Node(j.nodes.NodeOf(j.nodes.Node(0), bankpb.OrderGrainID(strconv.Itoa(i)))).Self()
			if host.ID != leader {
				j.order(strconv.Itoa(i), "card")
				posted++
			}
		}
		for len(j.made()) == 0 {
			testkit.Advance(100 * time.Millisecond)
		}
		testkit.Advance(1800 * time.Millisecond)
		j.nodes.Partition(0, 1)
		testkit.Advance(300 * time.Millisecond) // the attempt ends meanwhile
		j.nodes.Network.Reset("10.0.0.1", "10.0.0.2")
		j.nodes.Heal(0, 1)
		testkit.Advance(50 * time.Second)
		assert.Len(j, j.made(), 1)
		testkit.Advance(15 * time.Second)
		assert.Len(j, j.made(), 2)
	}, limit(0, 1.0/60))
}

func TestWithLimit_HoldsThroughAPanic(t *testing.T) {
	j := &jobs{work: taking(30 * time.Second), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		if charge.GetCard() == "panic" {
			panic("bug")
		}
		return bankpb.OrderGrainSelf(ctx).PostCharge(ctx, charge)
	}}
	j.run(t, 1, func() {
		j.order("1", "a")
		testkit.Advance(2 * time.Second)
		_, err := bankpb.NewOrderGrainClient(j.nodes.Node(0).Cluster, "1").Place(j.Context(), &bankpb.PlaceRequest{Card: "panic"})
		require.Error(j, err)
		testkit.Advance(time.Minute)
		assert.Equal(j, []string{"a"}, j.saved("1").Steps)
		assert.Equal(j, 1, j.mostRunning)
	}, limit(1, 0))
}

func TestWithLimit_Mistakes(t *testing.T) {
	edition := state.Edition2026.Durable(memory.New(), state.Type[savings]{})
	for want, opts := range map[string][]cluster.KindOption{
		"must follow state.Edition2026": {state.Durable(memory.New(), state.Type[savings]{}), limit(1, 1)},
		`no method "Pay"`:               {edition, state.WithLimit(state.Limit{InProgress: 1}, "Pay")},
		"{InProgress:0 PerSecond:0}":    {edition, limit(0, 0)},
		"{InProgress:1 PerSecond:-1}":   {edition, limit(1, -1)},
	} {
		assert.ErrorContains(t, new(jobs).kind(opts...).Validate(), want)
	}
}

// A call that has failed once is paused for longer than its retry policy lasts.
func TestPause_SurvivesRestartsAndIsNoFailure(t *testing.T) {
	for method, resumedWhileDown := range map[string]bool{"": false, bankpb.OrderGrainChargeMethod: true} {
		var failures atomic.Int32
		j := &jobs{work: func(context.Context, attempt) error {
			if failures.Add(1) <= 2 {
				return state.RetryAfter(errProviderDown, 5*time.Second)
			}
			return nil
		}}
		j.run(t, 2, func() {
			j.order("1", "a", "b")
			testkit.Advance(time.Second)
			j.pause(method, time.Now())
			testkit.Advance(10 * time.Second)
			j.nodes.Skip(2 * week)
			testkit.Advance(time.Minute)
			require.Len(j, j.made(), 1)

			if resumedWhileDown { // the call then wakes before it gets a turn
				time.AfterFunc(week, func() { _ = j.store.SetPause(j.Context(), driver.Pause{Kind: bankpb.OrderGrainKind, Method: method}) })
				j.nodes.Skip(2 * week)
			}
			j.pause(method, time.Time{})
			testkit.Advance(30 * time.Second)
			assert.Equal(j, []string{"a", "b"}, j.saved("1").Steps)
			assert.Less(j, j.made()[2].failingFor, time.Minute)
		})
	}
}

// However its next attempt is interrupted, a call that was paused fails for as long as its policy says, and with a backoff.
func TestPause_RestartsTheRetryPeriodOnce(t *testing.T) {
	for name, interrupt := range map[string]func(*testkit.Cluster){
		"move": func(c *testkit.Cluster) { c.Skip(time.Second) }, "crash": func(c *testkit.Cluster) { c.Kill(0); c.Restart(0) },
	} {
		j := &jobs{work: func(ctx context.Context, a attempt) error {
			return cmp.Or(taking(20*time.Second)(ctx, a), errProviderDown)
		}}
		j.run(t, 1, func() {
			j.order("1", "a")
			testkit.Advance(time.Second)
			j.pause("", time.Now())
			testkit.Advance(time.Minute)
			j.nodes.Skip(50 * time.Minute)
			j.pause("", time.Time{})
			testkit.Advance(10 * time.Second)
			interrupt(j.nodes)
			testkit.Advance(4 * time.Minute)
			assert.Empty(j, j.parked(), name)
			testkit.Advance(16 * time.Minute)
			assert.Len(j, j.parked(), 1, name)
			assert.Less(j, len(j.made()), 15, name)
		}, state.WithRetries(state.RetryPolicy{For: 5 * time.Minute}))
	}
}

func TestPause_StopsTheSchedulesOfAKindWithoutAnEdition(t *testing.T) {
	j := &jobs{work: taking(0), store: memory.New(), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, charge, time.Time{}, time.Hour)
	}}
	j.runKind(t, 1, func() {
		j.pause(bankpb.OrderGrainChargeMethod, time.Now())
		j.order("1", "a")
		set := time.Now()
		testkit.Advance(5 * time.Minute)
		require.Empty(j, j.made())
		j.pause(bankpb.OrderGrainChargeMethod, time.Time{})
		testkit.Advance(time.Minute)
		require.Len(j, j.made(), 1)
		assert.WithinDuration(j, set, j.made()[0].scheduledFor, time.Millisecond)
	}, j.kind(state.Durable(j.store, state.Type[savings]{})))
}

// supervise runs the only member until a call is parked, and restarts it whenever fatal is set. It returns the number of crashes.
// To save time, the member is down whenever no call is in progress or due.
func (j *jobs) supervise(fatal *atomic.Bool) (crashes int) {
	for began := time.Now(); len(j.parked()) == 0 && time.Since(began) < 4*time.Hour; {
		testkit.Advance(2 * time.Second)
		due, err := j.store.Backlog(j.Context(), time.Now().Add(2*time.Minute), cluster.Identity{}, 1)
		require.NoError(j, err)
		j.mu.Lock()
		idle := j.running == 0 && len(due) == 0 && len(j.attempts) > 0
		j.mu.Unlock()
		if fatal.Swap(false) {
			crashes++
			j.nodes.Kill(0)
			j.nodes.Restart(0)
		} else if queued, _ := j.store.Queue(j.Context(), bankpb.OrderGrainKind, bankpb.OrderGrainChargeMethod, 2); idle && len(queued) == 0 {
			j.nodes.Skip(100 * time.Second)
		}
	}
	return crashes
}

// crashing returns work that takes ten seconds, and sets fatal if its card is "fatal".
func crashing(fatal *atomic.Bool) func(context.Context, attempt) error {
	return func(ctx context.Context, a attempt) error {
		fatal.CompareAndSwap(false, a.card == "fatal")
		return taking(10*time.Second)(ctx, a)
	}
}

func TestCrashingCall_IsParkedAlone(t *testing.T) {
	for name, opts := range map[string][]cluster.KindOption{"plain": nil, "limited": {limit(10, 0)}, "batched": {state.BatchCommits()}} {
		t.Run(name, func(t *testing.T) {
			var fatal atomic.Bool
			j := &jobs{work: crashing(&fatal)}
			j.run(t, 1, func() {
				for i, card := range []string{"a", "b", "fatal", "c"} {
					j.order(strconv.Itoa(i), card)
				}
				began := time.Now()
				assert.Equal(j, 11, j.supervise(&fatal))
				assert.Greater(j, time.Since(began), 15*time.Minute, "the backoff")
				require.Len(j, j.parked(), 1)
				assert.Equal(j, "2", j.parked()[0].To.Identity)
				assert.Equal(j, []string{"a", "b", "c"}, slices.Concat(j.saved("0").Steps, j.saved("1").Steps, j.saved("3").Steps))
			}, opts...)
		})
	}
}

func TestCrashingCall_IsFoundBehindManyOthers(t *testing.T) {
	var fatal atomic.Bool
	j := &jobs{work: crashing(&fatal), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		return bankpb.OrderGrainSelf(ctx).PostCharge(ctx, charge, state.After(time.Second))
	}}
	j.run(t, 1, func() {
		j.order("1", append(slices.Repeat([]string{"a"}, 40), "fatal")...)
		assert.Equal(j, 11, j.supervise(&fatal))
		assert.Len(j, j.saved("1").Steps, 40)
	})
}

func TestCrashingCall_OthersRunTogetherAfterward(t *testing.T) {
	j := &jobs{work: taking(30 * time.Second)}
	j.run(t, 1, func() {
		for i := range 60 {
			j.order(strconv.Itoa(i), "a")
		}
		for range 4 {
			testkit.Advance(20 * time.Second)
			j.nodes.Kill(0)
			j.nodes.Restart(0)
		}
		testkit.Advance(2 * time.Minute)
		for i := range 60 {
			assert.Len(j, j.saved(strconv.Itoa(i)).Steps, 1)
		}
	})
}

func TestCrashingCall_AStashedOneIsNoSuspect(t *testing.T) {
	j := &jobs{work: taking(0)}
	j.run(t, 1, func() {
		j.order("1", "stash")
		for range 12 {
			testkit.Advance(10 * time.Second)
			j.nodes.Kill(0)
			j.nodes.Restart(0)
		}
		testkit.Advance(10 * time.Second)
		j.order("1", "next")
		testkit.Advance(time.Second)
		assert.Equal(j, []string{"next"}, j.saved("1").Steps)
		assert.Empty(j, j.parked())
	})
}

func TestCrashingCall_IsParkedAlthoughItWasStashed(t *testing.T) {
	var fatal atomic.Bool
	j := &jobs{work: crashing(&fatal), warmsUp: true}
	j.run(t, 1, func() {
		j.order("1", "fatal")
		assert.Equal(j, 11, j.supervise(&fatal))
	})
}

func TestWithLimit_AStashedCallHoldsBackNoOther(t *testing.T) {
	j := &jobs{work: taking(0)}
	j.run(t, 1, func() {
		j.order("1", "stash", "next")
		testkit.Advance(5 * time.Second)
		assert.Equal(j, []string{"next"}, j.saved("1").Steps)
	}, limit(0, 10))
}

func TestCrashingCall_DeploysDoNotCount(t *testing.T) {
	j := &jobs{work: taking(5 * time.Minute)}
	j.run(t, 1, func() {
		j.order("1", "a")
		for range 10 {
			testkit.Advance(20 * time.Second)
			j.nodes.Skip(time.Second)
		}
		testkit.Advance(6 * time.Minute)
		assert.Len(j, j.made(), 11)
		assert.Equal(j, []string{"a"}, j.saved("1").Steps)
	})
}

// A holdCounter counts the writes that come before an attempt.
type holdCounter struct {
	*memory.Store

	held *atomic.Int32
}

func (s holdCounter) Hold(ctx context.Context, holds []driver.Hold) error {
	s.held.Add(int32(len(holds)))
	return s.Store.Hold(ctx, holds)
}

func TestCrashingCall_AFirstAttemptCostsNoWrite(t *testing.T) {
	j, held := &jobs{work: taking(0), store: memory.New()}, new(atomic.Int32)
	j.runKind(t, 2, func() {
		j.order("1", "a", "b")
		testkit.Advance(time.Second)
		assert.Len(j, j.made(), 2)
		assert.Zero(j, held.Load())
	}, j.kind(state.Edition2026.Durable(holdCounter{j.store, held}, state.Type[savings]{})))
}

func TestRetries_ABacklogDoesNotStarveHealthyCalls(t *testing.T) {
	j := &jobs{work: func(_ context.Context, a attempt) error {
		if a.card == "down" || a.card == "flaky" && a.failingFor < 2*time.Second {
			return errProviderDown
		}
		return nil
	}}
	j.run(t, 1, func() {
		j.order("healthy", "fine")
		for second := range 60 {
			for i := range 8 {
				j.order(fmt.Sprint("down", second, "-", i), "down")
			}
			j.order(strconv.Itoa(second), "flaky")
			testkit.Advance(time.Second)
		}
		testkit.Advance(20 * time.Second)
		for second := range 60 {
			assert.Len(j, j.saved(strconv.Itoa(second)).Steps, 1, "the call of second %d", second)
		}
	})
}
