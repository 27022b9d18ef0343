package banktest

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An Attempt is one run of a job's work.
type Attempt struct {
	Identity, Card, ID, Member string
	Began, ScheduledFor        time.Time
	FailingFor                 time.Duration
}

// Jobs runs durable orders, whose Charge method awaits work.
type Jobs struct {
	*testing.T

	Work    func(ctx context.Context, a Attempt) error
	OnPlace func(ctx grain.Context, charge *bankpb.ChargeRequest) error
	Store   *memory.Store
	Nodes   *testkit.Cluster

	WarmsUp bool // each activation stashes its first call for a moment

	Mu                   sync.Mutex
	Attempts             []Attempt
	Running, MostRunning int
}

// Kind returns the kind of the orders. The options must give it a state.
func (j *Jobs) Kind(opts ...cluster.KindOption) cluster.Kind {
	return bankpb.NewOrderKind(func() bankpb.OrderGrain { return Job{Jobs: j, Warm: new(bool)} }, opts...)
}

// Run calls f in a cluster that hosts the orders, with a new Store.
func (j *Jobs) Run(t *testing.T, members int, f func(), opts ...cluster.KindOption) {
	t.Helper()
	j.Store = memory.New()
	opts = append([]cluster.KindOption{state.Durable(j.Store, state.Type[Savings]{})}, opts...)
	j.RunKind(t, members, f, j.Kind(opts...))
}

// RunKind calls f in a cluster that hosts the given kind.
func (j *Jobs) RunKind(t *testing.T, members int, f func(), kind cluster.Kind) {
	t.Helper()
	testkit.Run(t, members, func(t *testing.T, c *testkit.Cluster) {
		testkit.Advance(0) // until a member's background tasks have started, it suspects every call of having crashed it
		j.T, j.Nodes = t, c
		f()
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

// Order calls Place for each card.
func (j *Jobs) Order(identity string, cards ...string) {
	j.Helper()
	for _, card := range cards {
		_, err := bankpb.NewOrderGrainClient(j.Nodes.Node(0).Cluster, identity).Place(j.Context(), &bankpb.PlaceRequest{Card: card})
		require.NoError(j, err)
	}
}

// Made returns the attempts that have begun, in order.
func (j *Jobs) Made() []Attempt {
	j.Mu.Lock()
	defer j.Mu.Unlock()
	return slices.Clone(j.Attempts)
}

// Saved returns the stored state of an order.
func (j *Jobs) Saved(identity string) Savings {
	j.Helper()
	return StoredSavings(j.T, j.Store, bankpb.OrderGrainID(identity))
}

// Parked returns the parked calls.
func (j *Jobs) Parked() []driver.Message {
	j.Helper()
	parked, err := j.Store.Parked(j.Context(), 1000)
	require.NoError(j, err)
	return parked
}

// Pause pauses a method, or resumes it if since is zero, and waits for that to take effect.
func (j *Jobs) Pause(method string, since time.Time) {
	j.Helper()
	require.NoError(j, j.Store.SetPause(j.Context(), driver.Pause{Kind: bankpb.OrderGrainKind, Method: method, Since: since}))
	testkit.Advance(time.Second)
}

// RunBlocking is like Run, but each order is a BlockingJob.
func (j *Jobs) RunBlocking(t *testing.T, members int, f func(), opts ...cluster.KindOption) {
	t.Helper()
	j.Store = memory.New()
	opts = append([]cluster.KindOption{state.Durable(j.Store, state.Type[Savings]{})}, opts...)
	j.RunKind(t, members, f, bankpb.NewOrderKind(func() bankpb.OrderGrain { return BlockingJob{Job{Jobs: j}} }, opts...))
}

// AllSaved returns the cards of the charges that have been saved.
func (j *Jobs) AllSaved() (cards []string) {
	j.Helper()
	page, err := state.List(j.Context(), j.Store, bankpb.OrderGrainKind, state.Type[Savings]{}, state.Paging{})
	require.NoError(j, err)
	for _, item := range page.Items {
		cards = append(cards, item.State.Steps...)
	}
	return cards
}

// OrderEach gives each of n grains one call, in order.
func (j *Jobs) OrderEach(n int) {
	j.Helper()
	for i := range n {
		j.Order(strconv.Itoa(i), "a")
		testkit.Advance(2 * time.Millisecond)
	}
}

// Deploy replaces each of the members, oldest first, and lets gap pass after each.
func (j *Jobs) Deploy(gap time.Duration) {
	old := j.Nodes.Nodes()
	for _, n := range old {
		j.Nodes.Add()
		require.NoError(j, n.Leave(j.Context()))
		testkit.Advance(gap)
	}
}

// InProgress returns the number of attempts that are running.
func (j *Jobs) InProgress() int {
	j.Mu.Lock()
	defer j.Mu.Unlock()
	return j.Running
}

// Job is the grain of one order.
type Job struct {
	bankpb.OrderGrain
	*Jobs

	Warm *bool
}

// Place calls OnPlace, or else posts Charge.
func (j Job) Place(ctx grain.Context, r *bankpb.PlaceRequest) (*emptypb.Empty, error) {
	if j.OnPlace != nil {
		return nil, j.OnPlace(ctx, &bankpb.ChargeRequest{Card: r.GetCard()})
	}
	return nil, bankpb.OrderGrainSelf(ctx).PostCharge(ctx, &bankpb.ChargeRequest{Card: r.GetCard()})
}

// Charge calls Work, and then adds the card to the state's Steps.
func (j Job) Charge(ctx grain.Context, r *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	if r.GetCard() == "stash" || j.WarmsUp && !*j.Warm {
		if ctx.Stash(); j.WarmsUp {
			*j.Warm = true
			ctx.UnstashAll()
		}
		return nil, grain.ErrLater
	}
	id, _ := cluster.IdentityOf(ctx)
	a := Attempt{Identity: id.Identity, Card: r.GetCard(), Member: ctx.Self().Address, Began: time.Now()}
	return grain.Await(ctx, func(ctx context.Context) (bool, error) {
		a.ID, a.ScheduledFor, a.FailingFor = state.MessageID(ctx), state.ScheduledFor(ctx), state.FailingFor(ctx)
		j.Mu.Lock()
		j.Attempts, j.Running = append(j.Attempts, a), j.Running+1
		j.MostRunning = max(j.MostRunning, j.Running)
		j.Mu.Unlock()
		defer func() {
			j.Mu.Lock()
			defer j.Mu.Unlock()
			j.Running--
		}()
		return true, j.Work(ctx, a)
	}, func(_ bool, err error) (*emptypb.Empty, error) {
		s := state.Of[Savings](ctx)
		s.Steps = append(s.Steps, a.Card)
		return nil, err
	})
}

// Remind calls AddCharge.
func (Job) Remind(ctx grain.Context, _ *emptypb.Empty) (*emptypb.Empty, error) {
	return nil, AddCharge(ctx)
}

// Taking returns work that succeeds after d.
func Taking(d time.Duration) func(context.Context, Attempt) error {
	return func(ctx context.Context, _ Attempt) error {
		select {
		case <-time.After(d):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Limit limits the Charge method.
func Limit(inProgress int, perSecond float64) cluster.KindOption {
	return state.WithLimit(state.Limit{InProgress: inProgress, PerSecond: perSecond}, bankpb.OrderGrainChargeMethod)
}

// EveryMinute returns a Place method that schedules Charge from its first call on, or cancels it for the card "cancel".
func EveryMinute() func(grain.Context, *bankpb.ChargeRequest) error {
	first := sync.OnceValue(time.Now)
	return func(ctx grain.Context, command *bankpb.ChargeRequest) error {
		if command.GetCard() == "cancel" {
			return bankpb.OrderGrainSelf(ctx).UnscheduleCharge(ctx, nil)
		}
		return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, nil, first(), time.Minute)
	}
}

// A BlockingJob is a job whose Charge method does its work without Await.
type BlockingJob struct{ Job }

// Charge calls Work, and then adds the card to the state's Steps.
func (j BlockingJob) Charge(ctx grain.Context, r *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	a := Attempt{Identity: ctx.Identity().Identity, Card: r.GetCard(), ID: state.MessageID(ctx), FailingFor: state.FailingFor(ctx)}
	j.Mu.Lock()
	j.Attempts = append(j.Attempts, a)
	j.Mu.Unlock()
	err := j.Work(ctx, a)
	s := state.Of[Savings](ctx)
	s.Steps = append(s.Steps, a.Card)
	return nil, err
}
