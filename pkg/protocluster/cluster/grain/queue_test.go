package grain_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/internal/quick"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// orderEach gives each of n grains one call, in order.
func (j *jobs) orderEach(n int) {
	j.Helper()
	for i := range n {
		j.order(strconv.Itoa(i), "a")
		testkit.Advance(2 * time.Millisecond)
	}
}

// deploy replaces each of the members, oldest first, and lets gap pass after each.
func (j *jobs) deploy(gap time.Duration) {
	old := j.nodes.Nodes()
	for _, n := range old {
		j.nodes.Add()
		require.NoError(j, n.Leave(j.Context()))
		testkit.Advance(gap)
	}
}

func (j *jobs) inProgress() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.running
}

func TestWithLimit_HoldsThroughADeployAndKeepsThePlaces(t *testing.T) {
	j := &jobs{work: taking(time.Hour)}
	j.run(t, 3, func() {
		j.orderEach(30)
		testkit.Advance(20 * time.Second)
		j.deploy(20 * time.Second)
		assert.Equal(j, 10, j.inProgress())
		assert.Equal(j, 10, j.mostRunning)
		for _, a := range j.made() {
			assert.Len(j, a.identity, 1, "only the first ten calls have begun")
		}
	}, limit(10, 0))
}

func TestWithLimit_CallsKeepTheirPlacesThroughACrash(t *testing.T) {
	for lost := range 3 {
		j := &jobs{work: taking(time.Hour)}
		j.run(t, 3, func() {
			j.orderEach(30)
			testkit.Advance(20 * time.Second)
			j.nodes.Crash(lost)
			testkit.Advance(20 * time.Second)
			assert.Equal(j, 10, j.inProgress())
			assert.Greater(j, len(j.made()), 10)
			for _, a := range j.made() {
				assert.Len(j, a.identity, 1, "only the first ten calls have begun")
			}
		}, limit(10, 0))
	}
}

func TestWithLimit_ALowerLimitAppliesAfterADeploy(t *testing.T) {
	j, most := &jobs{work: taking(10 * time.Minute), store: memory.New()}, 30
	kinds := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		return c.With(cluster.WithKinds(j.kind(state.Edition2026.Durable(j.store, state.Type[savings]{}), limit(most, 0))))
	})
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		j.T, j.nodes, most = t, c, 2
		j.orderEach(30)
		testkit.Advance(5 * time.Second)
		require.Equal(t, 30, j.inProgress())
		c.Add()
		testkit.Advance(5 * time.Second)
		c.Leave(0)
		testkit.Advance(30 * time.Second)
		assert.Equal(t, 2, j.inProgress())
		for _, a := range j.made() {
			assert.Zero(t, a.failingFor)
		}
	}, kinds, testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestWithLimit_ASlowRateHoldsThroughRestarts(t *testing.T) {
	j := &jobs{work: taking(time.Second)}
	j.run(t, 2, func() {
		j.orderEach(5)
		for range 8 {
			testkit.Advance(5 * time.Second)
			j.nodes.Skip(14 * time.Minute)
		}
		made := j.made()
		require.Len(j, made, 2)
		assert.GreaterOrEqual(j, made[1].began.Sub(made[0].began), time.Hour)
	}, limit(0, 1.0/3600))
}

func TestWithLimit_ABusyGrainStopsNoOther(t *testing.T) {
	j := &jobs{work: taking(time.Second), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		if charge.GetCard() == "block" {
			<-time.After(time.Minute)
			return nil
		}
		return bankpb.NewOrderGrainClient(ctx.Cluster(), charge.GetCard()).PostCharge(ctx, charge)
	}}
	j.run(t, 2, func() {
		j.pause("", time.Now())
		for i := range 20 {
			j.order(strconv.Itoa(i), "busy")
		}
		testkit.Advance(time.Second)
		j.order("0", "other")
		_, err := bankpb.NewOrderGrainClient(j.nodes.Node(0).Cluster, "busy").Place(j.Context(), &bankpb.PlaceRequest{Card: "block"})
		require.ErrorIs(j, err, context.DeadlineExceeded)
		j.pause("", time.Time{})
		testkit.Advance(2 * time.Second)
		require.Len(j, j.made(), 1)
		testkit.Advance(70 * time.Second)
		assert.Len(j, j.saved("busy").Steps, 20)
		assert.Equal(j, 3, j.mostRunning)
	}, limit(3, 0))
}

func TestWithLimit_AGrainThatCannotStartUsesNoTurn(t *testing.T) {
	var down atomic.Bool
	refuse := func(k *cluster.Kind) {
		k.Props = k.Props.With(actor.WithReceiverMiddleware(func(next actor.ReceiveFunc) actor.ReceiveFunc {
			return func(ctx actor.Context) {
				if _, starts := ctx.Message().(*actor.Started); starts && down.Load() {
					ctx.Respond(errors.New("a dependency is down"))
					ctx.Stop(ctx.Self())
					return
				}
				next(ctx)
			}
		}))
	}
	j := &jobs{work: taking(time.Second)}
	j.run(t, 1, func() {
		j.orderEach(4)
		testkit.Advance(50 * time.Second)
		down.Store(true)
		testkit.Advance(15 * time.Second)
		down.Store(false)
		testkit.Advance(130 * time.Second)
		require.Len(j, j.made(), 4)
		for i, a := range j.made() {
			assert.Equal(j, strconv.Itoa(i), a.identity)
		}
	}, limit(0, 1.0/60), cluster.WithIdleTimeout(5*time.Second), refuse)
}

func TestWithLimit_AWaitingCallIsNotTouched(t *testing.T) {
	j, held := &jobs{work: taking(time.Second), store: memory.New()}, new(atomic.Int32)
	j.runKind(t, 1, func() {
		j.pause("", time.Now())
		j.orderEach(10)
		for range 3 {
			testkit.Advance(30 * time.Second)
			j.nodes.Skip(week)
		}
		assert.EqualValues(j, 10, held.Load())
		j.pause("", time.Time{})
		testkit.Advance(3 * time.Second)
		assert.Len(j, j.made(), 10)
	}, j.kind(state.Edition2026.Durable(holdCounter{j.store, held}, state.Type[savings]{})))
}

// ownKinds is a store that rejects the kinds of the library.
type ownKinds struct{ *memory.Store }

func (s ownKinds) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if id.Kind != bankpb.OrderGrainKind {
		return driver.Record{}, errors.New("unknown kind")
	}
	return s.Store.Load(ctx, id, token)
}

func TestWithLimit_NeedsNoRecordOfItsOwn(t *testing.T) {
	j := &jobs{work: taking(0), store: memory.New()}
	j.runKind(t, 1, func() {
		j.orderEach(3)
		testkit.Advance(5 * time.Second)
		assert.Len(j, j.made(), 3)
	}, j.kind(state.Edition2026.Durable(ownKinds{j.store}, state.Type[savings]{}), limit(0, 1)))
}

// Without sealed views, each member counts its epochs from when it has joined.
func TestWithLimit_AMemberThatHasJustJoinedCanLead(t *testing.T) {
	j := &jobs{work: taking(time.Second), store: memory.New()}
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		j.T, j.nodes = t, c
		for round := range 4 {
			j.orderEach(10)
			testkit.Advance(10 * time.Second)
			require.GreaterOrEqual(t, len(j.made()), 10*(round+1))
			c.Add()
		}
	}, testkit.WithKinds(j.kind(state.Edition2026.Durable(j.store, state.Type[savings]{}), limit(3, 0))),
		testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestWithLimit_AStashedCallThatIsDroppedGivesUpItsPlace(t *testing.T) {
	j := &jobs{work: taking(0)}
	j.run(t, 1, func() {
		j.order("1", "stash")
		testkit.Advance(time.Second)
		j.order("2", "a")
		testkit.Advance(30 * time.Second)
		require.Empty(j, j.made())
		stashed, err := j.store.Inbox(j.Context(), bankpb.OrderGrainID("1"), time.Now(), 1)
		require.NoError(j, err)
		j.drop(attempt{id: stashed[0].ID})
		testkit.Advance(15 * time.Second)
		assert.Len(j, j.made(), 1)
	}, limit(1, 0))
}

// stashingJob stashes its calls until it is reminded.
type stashingJob struct{ job }

func (j stashingJob) Charge(ctx grain.Context, r *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	if !*j.warm {
		ctx.Stash()
		return nil, grain.ErrLater
	}
	return j.job.Charge(ctx, r)
}

func (j stashingJob) Remind(ctx grain.Context, _ *emptypb.Empty) (*emptypb.Empty, error) {
	*j.warm = true
	ctx.UnstashAll()
	return nil, nil
}

func TestWithLimit_HoldsForCallsThatAreUnstashed(t *testing.T) {
	j := &jobs{work: taking(5 * time.Second), store: memory.New(), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		self := bankpb.OrderGrainSelf(ctx)
		return cmp.Or(self.PostCharge(ctx, charge), self.PostRemind(ctx, nil, state.After(time.Minute)))
	}}
	j.runKind(t, 1, func() {
		j.orderEach(6)
		testkit.Advance(90 * time.Second)
		assert.Len(j, j.made(), 6)
		assert.Equal(j, 2, j.mostRunning)
	}, bankpb.NewOrderKind(func() bankpb.OrderGrain { return stashingJob{job{jobs: j, warm: new(bool)}} },
		state.Edition2026.Durable(j.store, state.Type[savings]{}), limit(2, 0)))
}

// Receivers that stop being busy at the same moment claim starts that lie ahead.
func TestPause_StopsACallThatWaitsForItsStart(t *testing.T) {
	var release chan struct{}
	j := &jobs{work: taking(time.Second), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		if charge.GetCard() == "block" {
			<-release
			return nil
		}
		return bankpb.OrderGrainSelf(ctx).PostCharge(ctx, charge)
	}}
	j.run(t, 1, func() {
		release = make(chan struct{}) // in the bubble
		j.pause("", time.Now())
		j.orderEach(3)
		testkit.Advance(2 * time.Second)
		for i := range 3 {
			go j.order(strconv.Itoa(i), "block")
		}
		j.pause("", time.Time{})
		testkit.Advance(3 * time.Second)
		close(release)
		testkit.Advance(100 * time.Millisecond)
		require.Len(j, j.made(), 1)
		j.pause("", time.Now())
		assert.Len(j, j.made(), 1)
		j.pause("", time.Time{})
		testkit.Advance(10 * time.Second)
		assert.Len(j, j.made(), 3)
	}, limit(0, 1))
}

// The call's row stays queued until the grain saves.
func TestPause_AManualKindHandlesACallOnce(t *testing.T) {
	j := &jobs{store: memory.New(), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
		switch s := state.Of[savings](ctx); charge.GetCard() {
		case "change":
			s.Steps = append(s.Steps, "unsaved")
			return nil
		case "post":
			return cmp.Or(bankpb.OrderGrainSelf(ctx).PostRemind(ctx, nil), state.Save(ctx))
		}
		return state.Save(ctx)
	}}
	j.runKind(t, 1, func() {
		j.pause("", time.Now())
		j.order("1", "post")
		testkit.Advance(2 * time.Second)
		j.order("1", "change")
		j.pause("", time.Time{})
		testkit.Advance(30 * time.Second)
		j.order("1", "save")
		assert.EqualValues(j, 1, j.saved("1").Cents)
	}, j.kind(state.Keep(j.store, state.Type[savings]{Manual: true})))
}

func TestWithLimit_WarnsOfACallThatHangs(t *testing.T) {
	j, log := &jobs{work: taking(time.Hour), store: memory.New()}, new(strings.Builder)
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		j.T, j.nodes = t, c
		j.order("1", "a")
		testkit.Advance(90 * time.Second)
	}, testkit.WithKinds(j.kind(state.Edition2026.Durable(j.store, state.Type[savings]{}), limit(1, 0))), testkit.WithLookup(partition.New()),
		testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))))
	assert.Equal(t, 1, strings.Count(log.String(), "a posted message is overdue"), log.String())
}

func TestPause_RestartsTheRetryPeriodOfAQueuedCall(t *testing.T) {
	j := &jobs{work: func(context.Context, attempt) error { return errProviderDown }}
	j.run(t, 1, func() {
		j.order("1", "a")
		testkit.Advance(30 * time.Second) // it has failed, and waits for its second turn
		j.pause("", time.Now())
		testkit.Advance(5 * time.Second)
		j.nodes.Skip(2 * week)
		j.pause("", time.Time{})
		testkit.Advance(10 * time.Second)
		require.Len(j, j.made(), 2)
		assert.Empty(j, j.parked())
	}, limit(0, 1.0/60), state.WithRetries(state.RetryPolicy{For: time.Hour}))
}

// Each run begins at the end of a pause, with a fifth of the calls canceled, and includes a deploy.
func TestWithLimit_UsesItsAllowance(t *testing.T) {
	quick.Skip(t, "simulates hours of a cluster")
	for _, tc := range []struct {
		limit        state.Limit
		takes, lasts time.Duration
	}{
		{state.Limit{PerSecond: 1.0 / 3600}, time.Hour, 4 * time.Hour},
		{state.Limit{PerSecond: 1.0 / 60}, time.Millisecond, 20 * time.Minute},
		{state.Limit{PerSecond: 25}, 2 * time.Second, time.Minute},
		{state.Limit{PerSecond: 500}, time.Millisecond, 8 * time.Second},
		{state.Limit{InProgress: 5}, time.Second, 2 * time.Minute},
	} {
		t.Run(fmt.Sprint(tc.limit, tc.takes), func(t *testing.T) {
			if testing.Short() && tc.lasts > time.Hour {
				t.Skip("simulates four hours of a cluster")
			}
			perSecond := cmp.Or(tc.limit.PerSecond, float64(tc.limit.InProgress)/tc.takes.Seconds())
			allowance := int(perSecond * tc.lasts.Seconds())
			j := &jobs{work: taking(tc.takes), place: func(ctx grain.Context, charge *bankpb.ChargeRequest) error {
				if charge.GetCard() == "cancel" {
					return bankpb.OrderGrainSelf(ctx).UnscheduleCharge(ctx, &bankpb.ChargeRequest{Card: "a"})
				}
				return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, charge, time.Time{}, 0)
			}}
			j.run(t, 2, func() {
				j.pause("", time.Now())
				for i := range 3*allowance/2 + 2 {
					j.order(strconv.Itoa(i), "a")
				}
				testkit.Advance(10 * time.Second)
				for i := 0; i < allowance; i += 5 {
					j.order(strconv.Itoa(i), "cancel")
				}
				j.pause("", time.Time{})
				began, before := time.Now(), len(j.made())
				testkit.Advance(tc.lasts / 4)
				j.deploy(tc.lasts / 4)
				testkit.Advance(time.Until(began.Add(tc.lasts)))
				allowed := perSecond * time.Since(began).Seconds()
				used := float64(len(j.made())-before) / allowed
				j.Logf("used %.0f%%", 100*used)
				assert.GreaterOrEqual(j, used, 0.9)
			}, limit(tc.limit.InProgress, tc.limit.PerSecond))
		})
	}
}
