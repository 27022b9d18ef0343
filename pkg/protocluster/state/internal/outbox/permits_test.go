package outbox_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// groups makes the part of an identity before the slash its group.
func groups(inProgress int) cluster.KindOption {
	return state.WithGroups(state.Groups{Of: tenantOf, InProgress: inProgress}, bankpb.OrderGrainChargeMethod)
}

func tenantOf(identity string) string {
	tenant, _, _ := strings.Cut(identity, "/")
	return tenant
}

func orderFor(j *banktest.Jobs, tenant string, n int) {
	j.Helper()
	for i := range n {
		j.Order(tenant+"/"+strconv.Itoa(i), "a")
	}
}

func madeByTenant(j *banktest.Jobs) map[string]int {
	counts := make(map[string]int)
	for _, a := range j.Made() {
		counts[tenantOf(a.Identity)]++
	}
	return counts
}

func TestWithLimit_ALoneCallStartsAtOnce(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(time.Second)}
	j.Run(t, 3, func() {
		for _, burst := range []int{0, 10} { // the second time, there has been a queue
			orderFor(j, fmt.Sprint("burst", burst), burst)
			testkit.Advance(6 * time.Second)
			for i := range 6 {
				before := len(j.Made())
				j.Order(strconv.Itoa(i), "a")
				testkit.Advance(10 * time.Millisecond)
				assert.Len(j, j.Made(), before+1)
				testkit.Advance(2 * time.Second)
			}
		}
	}, banktest.Limit(2, 10))
}

func TestWithLimit_HoldsWhateverTheNetworkDoes_Slow(t *testing.T) {
	for name, fault := range map[string]func(c *testkit.Cluster){
		"slow links": func(c *testkit.Cluster) { c.Network.Shape(testkit.Link{Latency: 300 * time.Millisecond}) },
		"healed partition": func(c *testkit.Cluster) {
			c.Partition(0, 1)
			testkit.Advance(40 * time.Second)
			c.Heal(0, 1)
		},
		"leader cut off": func(c *testkit.Cluster) {
			c.Partition(0, 1)
			c.Partition(0, 2)
			testkit.Advance(20 * time.Second)
			c.Heal(0, 1)
			c.Heal(0, 2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			j := &banktest.Jobs{Work: banktest.Taking(5 * time.Second)}
			j.Run(t, 3, func() {
				j.OrderEach(80)
				fault(j.Nodes)
				testkit.Advance(3 * time.Minute)
				assert.Len(j, j.AllSaved(), 80)
				assert.Equal(j, 4, j.MostRunning)
			}, banktest.Limit(4, 0))
		})
	}
}

// Each member gets its share, although the leader and a distant member compete for the semaphore.
func TestWithLimit_ADistantMemberStarvesNoOne(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(0)}
	j.Run(t, 2, func() {
		j.Pause("", time.Now())
		j.OrderEach(900)
		j.Store.Slow(30 * time.Millisecond)
		j.Nodes.Network.Shape(testkit.Link{Latency: 300 * time.Millisecond})
		j.Pause("", time.Time{})
		for range 3 {
			before, members := len(j.Made()), make(map[string]int)
			testkit.Advance(3 * time.Second)
			for _, a := range j.Made()[before:] {
				members[a.Member]++
			}
			assert.Len(j, members, 2)
		}
	}, banktest.Limit(0, 80))
}

func TestWithLimit_CountsWorkThatIsCleaningUp(t *testing.T) {
	j := &banktest.Jobs{Work: func(ctx context.Context, a banktest.Attempt) error {
		defer func() { <-time.After(2 * time.Second) }()
		return banktest.Taking(time.Hour)(ctx, a)
	}}
	j.Run(t, 2, func() {
		j.OrderEach(20)
		j.Nodes.Add()
		testkit.Advance(time.Minute)
		assert.Greater(j, len(j.Made()), 8, "some calls have been interrupted")
		assert.Equal(j, 8, j.MostRunning)
		assert.Equal(j, 8, j.InProgress())
		j.Nodes.Close()
		testkit.Advance(3 * time.Second)
	}, banktest.Limit(8, 0))
}

func TestWithLimit_CallsToOneGrainShareTheirClaims(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(time.Minute), OnPlace: func(ctx grain.Context, r *bankpb.ChargeRequest) (err error) {
		for range 300 {
			err = errors.Join(err, bankpb.OrderGrainSelf(ctx).PostCharge(ctx, r, state.After(time.Second)))
		}
		return err
	}}
	j.Run(t, 2, func() {
		j.Store.Slow(10 * time.Millisecond)
		j.Order("1", "a")
		testkit.Advance(3 * time.Second) // a write for each would take three seconds, after the delay
		assert.Equal(j, 300, j.InProgress())
	}, banktest.Limit(300, 0))
}

var chargeSemaphore = cluster.Identity{
	Kind: limiter.RecordKind, Identity: bankpb.OrderGrainKind + "/" + bankpb.OrderGrainChargeMethod.Name() + "/places",
}

// Without a lease, a member's view may be too old to have a member that has joined since.
func TestWithLimit_AMemberWithoutALeaseFreesNoPlacesOfANewerOne(t *testing.T) {
	const stored = `{"members":{"newer":{"epoch":9000000000000,"serial":1,"limit":{"inProgress":1},"places":{"":1}}}}`
	j := &banktest.Jobs{Work: banktest.Taking(0)}
	j.Run(t, 1, func() {
		change := &driver.Change{ID: chargeSemaphore, Writer: 1, Version: 1, State: driver.Value{Type: 1, JSON: []byte(stored)}}
		require.NoError(j, j.Store.Save(j.Context(), change))
		j.Order("1", "a")
		testkit.Advance(time.Second)
		sealed := &inspect.Of(j.Nodes.Node(0).Cluster).Sealed
		withLease := sealed.Swap(&inspect.Sealed{Serves: func(string) bool { return false }})
		testkit.Advance(40 * time.Second)
		j.Order("2", "a") // its claim updates the semaphore
		testkit.Advance(time.Second)
		sealed.Store(withLease)
		testkit.Advance(20 * time.Second)
		assert.Empty(j, j.Made(), "the time without a lease must not count")
		testkit.Advance(15 * time.Second)
		assert.Len(j, j.Made(), 2)
	}, banktest.Limit(1, 0))
}

// timedJobs returns jobs whose calls can run side by side. Each card is the duration of its call.
func timedJobs() *banktest.Jobs {
	return &banktest.Jobs{
		OnPlace: func(ctx grain.Context, r *bankpb.ChargeRequest) error {
			return bankpb.OrderGrainSelf(ctx).PostCharge(ctx, r, state.After(time.Millisecond))
		},
		Work: func(ctx context.Context, a banktest.Attempt) error {
			d, err := time.ParseDuration(a.Card)
			return errors.Join(err, banktest.Taking(d)(ctx, a))
		},
	}
}

func TestWithLimit_AHeldBackCallKeepsItsPositionInTheQueue(t *testing.T) {
	j := timedJobs()
	j.Run(t, 1, func() {
		j.Order("stays", "9s")
		testkit.Advance(time.Second)
		j.Nodes.Add(cluster.WithWeight(1e6))
		for _, identity := range []string{"stays", "later"} {
			j.Order(identity, "1s")
			testkit.Advance(2 * time.Second)
		}
		j.Pause("", time.Now()) // until the grain has moved
		testkit.Advance(7 * time.Second)
		j.Pause("", time.Time{})
		testkit.Advance(5 * time.Second)
		require.Len(j, j.Made(), 3)
		assert.Equal(j, "stays", j.Made()[1].Identity)
	}, banktest.Limit(1, 0))
}

// ownKindsOnly is a store that rejects the kinds of the library in writes too.
type ownKindsOnly struct{ ownKinds }

func (s ownKindsOnly) Save(ctx context.Context, c *driver.Change) error {
	if _, err := s.Load(ctx, c.ID, actor.Token{}); err != nil {
		return err
	}
	return s.Store.Save(ctx, c)
}

func TestWithLimit_HoldsWithAStoreThatRejectsTheSemaphore(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(time.Second), Store: memory.New()}
	j.RunKind(t, 3, func() {
		j.OrderEach(60)
		testkit.Advance(10 * time.Second)
		j.Deploy(time.Second)
		testkit.Advance(30 * time.Second)
		assert.Len(j, j.AllSaved(), 60)
		assert.LessOrEqual(j, j.MostRunning, 4)
	}, j.Kind(state.Durable(ownKindsOnly{ownKinds{j.Store}}, state.Type[banktest.Savings]{}), banktest.Limit(2, 0)))
}

func TestWithLimit_WorksForARenamedKind(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(time.Second), Store: memory.New(), OnPlace: func(ctx grain.Context, r *bankpb.ChargeRequest) error {
		return grain.Post(ctx, grain.NewClient(ctx.Cluster(), "renamed", r.GetCard()), grain.Method{Name: bankpb.OrderGrainChargeMethod.Name()}, r)
	}}
	kind := j.Kind(state.Durable(j.Store, state.Type[banktest.Savings]{}), banktest.Limit(1, 0))
	kind.Name = "renamed"
	j.RunKind(t, 2, func() {
		for i := range 3 {
			_, err := grain.Call[*emptypb.Empty](j.Context(), grain.NewClient(j.Nodes.Node(0).Cluster, kind.Name, "sender"),
				grain.Method{Name: bankpb.OrderGrainPlaceMethod.Name()}, &bankpb.PlaceRequest{Card: strconv.Itoa(i)})
			require.NoError(j, err)
		}
		testkit.Advance(5 * time.Second)
		assert.Len(j, j.Made(), 3)
	}, kind)
}

func TestWithGroups_TakeTurns(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(time.Second)}
	j.Run(t, 3, func() {
		orderFor(j, "large", 100)
		testkit.Advance(2500 * time.Millisecond)
		assert.Equal(j, 3, j.InProgress(), "one group alone uses the whole limit")
		orderFor(j, "small", 2)
		orderFor(j, "tiny", 1)
		testkit.Advance(2 * time.Second)
		assert.Equal(j, map[string]int{"large": 12, "small": 2, "tiny": 1}, madeByTenant(j))
	}, banktest.Limit(3, 0), groups(0))
}

func TestWithGroups_TheirLimitHoldsThroughADeploy(t *testing.T) {
	running, most := make(map[string]int), 0
	j := new(banktest.Jobs)
	j.Work = func(ctx context.Context, a banktest.Attempt) error {
		count := func(n int) {
			j.Mu.Lock()
			defer j.Mu.Unlock()
			running[tenantOf(a.Identity)] += n
			most = max(most, running[tenantOf(a.Identity)])
		}
		count(1)
		defer count(-1)
		return banktest.Taking(2*time.Second)(ctx, a)
	}
	j.Run(t, 3, func() {
		orderFor(j, "a", 30)
		orderFor(j, "b", 30)
		testkit.Advance(time.Second)
		assert.Equal(j, map[string]int{"a": 2, "b": 2}, madeByTenant(j))
		j.Deploy(time.Second)
		testkit.Advance(35 * time.Second)
		assert.Len(j, j.AllSaved(), 60)
		assert.Equal(j, 2, most)
	}, banktest.Limit(10, 0), groups(2))
}

func TestWithGroups_SurvivesAnyResultOfItsFunction(t *testing.T) {
	of := func(identity string) string {
		return []string{"", "\x00\xff", strings.Repeat("é", 5000)}[len(identity)-1] // panics for a longer one
	}
	j := &banktest.Jobs{Work: banktest.Taking(time.Second)}
	j.Run(t, 2, func() {
		for _, identity := range []string{"a", "bb", "ccc", "dddd", "e", "ff", "ggg", "hhhh"} {
			j.Order(identity, "a")
		}
		testkit.Advance(10 * time.Second)
		assert.Len(j, j.AllSaved(), 8)
	}, banktest.Limit(2, 0), state.WithGroups(state.Groups{Of: of, InProgress: 1}, bankpb.OrderGrainChargeMethod))
}

func brokenGroup(string) string { panic("bug") }

func TestWithGroups_LogsTheStackOfAPanic(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(time.Second)}
	kind := j.Kind(state.Durable(memory.New(), state.Type[banktest.Savings]{}), banktest.Limit(2, 0),
		state.WithGroups(state.Groups{Of: brokenGroup}, bankpb.OrderGrainChargeMethod))
	var log strings.Builder
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		j.T, j.Nodes = t, c
		j.OrderEach(3)
		testkit.Advance(5 * time.Second)
	}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(&log, nil))))
	assert.Equal(t, 1, strings.Count(log.String(), ".brokenGroup("))
}

func TestWithGroups_Mistakes(t *testing.T) {
	for want, opts := range map[string][]cluster.KindOption{
		"it must follow state.WithLimit": {groups(0), banktest.Limit(1, 0)},
		"Groups.Of is nil":               {banktest.Limit(1, 0), state.WithGroups(state.Groups{}, bankpb.OrderGrainChargeMethod)},
		"Groups.InProgress is -1":        {banktest.Limit(1, 0), groups(-1)},
		`it has no method "Nothing"`:     {banktest.Limit(1, 0), state.WithGroups(state.Groups{Of: tenantOf}, "Nothing")},
	} {
		opts = append([]cluster.KindOption{state.Durable(memory.New(), state.Type[banktest.Savings]{})}, opts...)
		assert.ErrorContains(t, new(banktest.Jobs).Kind(opts...).Validate(), want)
	}
}
