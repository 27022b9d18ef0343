package grain_test

import (
	"context"
	"errors"
	"fmt"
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
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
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

func (j *jobs) orderFor(tenant string, n int) {
	j.Helper()
	for i := range n {
		j.order(tenant+"/"+strconv.Itoa(i), "a")
	}
}

func (j *jobs) madeByTenant() map[string]int {
	counts := make(map[string]int)
	for _, a := range j.made() {
		counts[tenantOf(a.identity)]++
	}
	return counts
}

func TestWithLimit_ALoneCallStartsAtOnce(t *testing.T) {
	j := &jobs{work: taking(time.Second)}
	j.run(t, 3, func() {
		for _, burst := range []int{0, 10} { // the second time, there has been a queue
			j.orderFor(fmt.Sprint("burst", burst), burst)
			testkit.Advance(6 * time.Second)
			for i := range 6 {
				before := len(j.made())
				j.order(strconv.Itoa(i), "a")
				testkit.Advance(10 * time.Millisecond)
				assert.Len(j, j.made(), before+1)
				testkit.Advance(2 * time.Second)
			}
		}
	}, limit(2, 10))
}

func TestWithLimit_HoldsWhateverTheNetworkDoes(t *testing.T) {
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
			j := &jobs{work: taking(5 * time.Second)}
			j.run(t, 3, func() {
				j.orderEach(80)
				fault(j.nodes)
				testkit.Advance(3 * time.Minute)
				assert.Len(j, j.allSaved(), 80)
				assert.Equal(j, 4, j.mostRunning)
			}, limit(4, 0))
		})
	}
}

// Each member gets its share, although the leader and a distant member compete for the ledger.
func TestWithLimit_ADistantMemberStarvesNoOne(t *testing.T) {
	j := &jobs{work: taking(0)}
	j.run(t, 2, func() {
		j.pause("", time.Now())
		j.orderEach(900)
		j.store.Slow(30 * time.Millisecond)
		j.nodes.Network.Shape(testkit.Link{Latency: 300 * time.Millisecond})
		j.pause("", time.Time{})
		for range 3 {
			before, members := len(j.made()), make(map[string]int)
			testkit.Advance(3 * time.Second)
			for _, a := range j.made()[before:] {
				members[a.member]++
			}
			assert.Len(j, members, 2)
		}
	}, limit(0, 80))
}

func TestWithLimit_CountsWorkThatIsCleaningUp(t *testing.T) {
	j := &jobs{work: func(ctx context.Context, a attempt) error {
		defer func() { <-time.After(2 * time.Second) }()
		return taking(time.Hour)(ctx, a)
	}}
	j.run(t, 2, func() {
		j.orderEach(20)
		j.nodes.Add()
		testkit.Advance(time.Minute)
		assert.Greater(j, len(j.made()), 8, "some calls have been interrupted")
		assert.Equal(j, 8, j.mostRunning)
		assert.Equal(j, 8, j.inProgress())
		j.nodes.Close()
		testkit.Advance(3 * time.Second)
	}, limit(8, 0))
}

func TestWithLimit_CallsToOneGrainShareTheirClaims(t *testing.T) {
	j := &jobs{work: taking(time.Minute), place: func(ctx grain.Context, r *bankpb.ChargeRequest) (err error) {
		for range 300 {
			err = errors.Join(err, bankpb.OrderGrainSelf(ctx).PostCharge(ctx, r, state.After(time.Second)))
		}
		return err
	}}
	j.run(t, 2, func() {
		j.store.Slow(10 * time.Millisecond)
		j.order("1", "a")
		testkit.Advance(3 * time.Second) // a write for each would take three seconds, after the delay
		assert.Equal(j, 300, j.inProgress())
	}, limit(300, 0))
}

// ownKindsOnly is a store that rejects the kinds of the library in writes too.
type ownKindsOnly struct{ ownKinds }

func (s ownKindsOnly) Save(ctx context.Context, c *driver.Change) error {
	if _, err := s.Load(ctx, c.ID, actor.Token{}); err != nil {
		return err
	}
	return s.Store.Save(ctx, c)
}

func TestWithLimit_HoldsWithAStoreThatRejectsTheLedger(t *testing.T) {
	j := &jobs{work: taking(time.Second), store: memory.New()}
	j.runKind(t, 3, func() {
		j.orderEach(60)
		testkit.Advance(10 * time.Second)
		j.deploy(time.Second)
		testkit.Advance(30 * time.Second)
		assert.Len(j, j.allSaved(), 60)
		assert.LessOrEqual(j, j.mostRunning, 4)
	}, j.kind(state.Edition2026.Durable(ownKindsOnly{ownKinds{j.store}}, state.Type[savings]{}), limit(2, 0)))
}

func TestWithLimit_WorksForARenamedKind(t *testing.T) {
	j := &jobs{work: taking(time.Second), store: memory.New(), place: func(ctx grain.Context, r *bankpb.ChargeRequest) error {
		return grain.Post(ctx, grain.NewClient(ctx.Cluster(), "renamed", r.GetCard()), grain.Method{Name: bankpb.OrderGrainChargeMethod}, r)
	}}
	kind := j.kind(state.Edition2026.Durable(j.store, state.Type[savings]{}), limit(1, 0))
	kind.Name = "renamed"
	j.runKind(t, 2, func() {
		for i := range 3 {
			_, err := grain.Call[*emptypb.Empty](j.Context(), grain.NewClient(j.nodes.Node(0).Cluster, kind.Name, "sender"),
				grain.Method{Name: bankpb.OrderGrainPlaceMethod}, &bankpb.PlaceRequest{Card: strconv.Itoa(i)})
			require.NoError(j, err)
		}
		testkit.Advance(5 * time.Second)
		assert.Len(j, j.made(), 3)
	}, kind)
}

func TestWithGroups_TakeTurns(t *testing.T) {
	j := &jobs{work: taking(time.Second)}
	j.run(t, 3, func() {
		j.orderFor("large", 100)
		testkit.Advance(2500 * time.Millisecond)
		assert.Equal(j, 3, j.inProgress(), "one group alone uses the whole limit")
		j.orderFor("small", 2)
		j.orderFor("tiny", 1)
		testkit.Advance(2 * time.Second)
		assert.Equal(j, map[string]int{"large": 12, "small": 2, "tiny": 1}, j.madeByTenant())
	}, limit(3, 0), groups(0))
}

func TestWithGroups_TheirLimitHoldsThroughADeploy(t *testing.T) {
	running, most := make(map[string]int), 0
	j := new(jobs)
	j.work = func(ctx context.Context, a attempt) error {
		count := func(n int) {
			j.mu.Lock()
			defer j.mu.Unlock()
			running[tenantOf(a.identity)] += n
			most = max(most, running[tenantOf(a.identity)])
		}
		count(1)
		defer count(-1)
		return taking(2*time.Second)(ctx, a)
	}
	j.run(t, 3, func() {
		j.orderFor("a", 30)
		j.orderFor("b", 30)
		testkit.Advance(time.Second)
		assert.Equal(j, map[string]int{"a": 2, "b": 2}, j.madeByTenant())
		j.deploy(time.Second)
		testkit.Advance(35 * time.Second)
		assert.Len(j, j.allSaved(), 60)
		assert.Equal(j, 2, most)
	}, limit(10, 0), groups(2))
}

func TestWithGroups_SurvivesAnyResultOfItsFunction(t *testing.T) {
	of := func(identity string) string {
		return []string{"", "\x00\xff", strings.Repeat("é", 5000)}[len(identity)-1] // panics for a longer one
	}
	j := &jobs{work: taking(time.Second)}
	j.run(t, 2, func() {
		for _, identity := range []string{"a", "bb", "ccc", "dddd", "e", "ff", "ggg", "hhhh"} {
			j.order(identity, "a")
		}
		testkit.Advance(10 * time.Second)
		assert.Len(j, j.allSaved(), 8)
	}, limit(2, 0), state.WithGroups(state.Groups{Of: of, InProgress: 1}, bankpb.OrderGrainChargeMethod))
}

func TestWithGroups_Mistakes(t *testing.T) {
	for want, opts := range map[string][]cluster.KindOption{
		"it must follow state.WithLimit": {groups(0), limit(1, 0)},
		"Groups.Of is nil":               {limit(1, 0), state.WithGroups(state.Groups{}, bankpb.OrderGrainChargeMethod)},
		"Groups.InProgress is -1":        {limit(1, 0), groups(-1)},
		`it has no method "Nothing"`:     {limit(1, 0), state.WithGroups(state.Groups{Of: tenantOf}, "Nothing")},
	} {
		opts = append([]cluster.KindOption{state.Edition2026.Durable(memory.New(), state.Type[savings]{})}, opts...)
		assert.ErrorContains(t, new(jobs).kind(opts...).Validate(), want)
	}
}
