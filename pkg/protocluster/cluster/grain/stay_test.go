package grain_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func withDrainTime(d time.Duration) testkit.ClusterOption {
	return testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config { return c.With(cluster.WithDrainTime(d)) })
}

// interruptions returns the sum of the running nodes' counts of interrupted calls.
func interruptions(c *testkit.Cluster) (n uint64) {
	for _, node := range c.Nodes() {
		n += inspect.Of(node.Cluster).Interrupted.Load()
	}
	return n
}

func TestStay_RepeatsNoCall(t *testing.T) {
	edition := func(more ...cluster.KindOption) []cluster.KindOption {
		return slices.Insert(more, 0, state.Edition2026.Durable(memory.New(), state.Type[purchase]{}))
	}
	for name, options := range map[string]func() []cluster.KindOption{
		"edition": func() []cluster.KindOption { return edition() },
		"durable": func() []cluster.KindOption { return []cluster.KindOption{durablePurchase()} },
		"kept": func() []cluster.KindOption {
			return []cluster.KindOption{state.Keep(memory.New(), state.Type[purchase]{})}
		},
		"batched": func() []cluster.KindOption { return edition(state.BatchCommits()) },
		"limited": func() []cluster.KindOption { return edition(limit(slowOrders, 0)) },
		"few active": func() []cluster.KindOption {
			return edition(cluster.WithMaxActive(5), cluster.WithIdleTimeout(time.Second))
		},
	} {
		for _, how := range []string{"posted", "scheduled"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				s := &slowShop{takes: 65 * time.Second} // longer than Leave would otherwise wait
				testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
					s.charge(t, c.AddClient().Cluster, how)()
					testkit.Advance(3 * time.Second)
					require.EqualValues(t, slowOrders, s.started.Load())
					c.Add()
					c.Leave(0)
					testkit.Advance(3 * time.Second)
					assert.EqualValues(t, slowOrders, s.started.Load())
					assert.EqualValues(t, slowOrders, s.paid.Load())
					assert.Zero(t, interruptions(c))
				}, append(s.options(partition.New(), options()...), withDrainTime(90*time.Second))...)
			})
		}
	}
}

func TestStay_EndsAfterTheDrainTime(t *testing.T) {
	for name, change := range map[string]func(t *testing.T, c *testkit.Cluster){
		"join":  func(_ *testing.T, c *testkit.Cluster) { c.Add() },
		"leave": func(t *testing.T, c *testkit.Cluster) { t.Helper(); leaveInTime(t, c, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			s := &slowShop{takes: time.Hour}
			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
				node := c.AddClient().Cluster
				s.charge(t, node, "posted")()
				testkit.Advance(time.Second)
				defer keepCallingWithin(t, node, 200*time.Millisecond)() // a request may meet the move at the end
				var changing sync.WaitGroup
				changing.Go(func() { change(t, c) })
				testkit.Advance(8900 * time.Millisecond)
				assert.EqualValues(t, slowOrders, s.started.Load())
				testkit.Advance(1400 * time.Millisecond)
				changing.Wait()
				repeats := s.started.Load() - slowOrders
				assert.Positive(t, repeats)
				assert.Equal(t, s.warned.Load(), repeats, "each interrupted call has begun again")
				assert.EqualValues(t, repeats, interruptions(c), "the members that remain have counted them")
			}, s.options(partition.New(), durablePurchase())...)
		})
	}
}

// aStay is a cluster in which member 1 is leaving, and has a call of the order id that ends 8 seconds from now.
type aStay struct {
	*jobs

	id, other string // of two orders that were on member 1; the other is not active
	left      sync.WaitGroup
}

// staying runs f during a stay. Its work takes 9 seconds for the card "slow", and a second for others.
func staying(t *testing.T, j *jobs, f func(s *aStay), opts ...cluster.KindOption) {
	t.Helper()
	j.work = func(ctx context.Context, a attempt) error {
		if a.card == "slow" {
			return taking(9*time.Second)(ctx, a)
		}
		return taking(time.Second)(ctx, a)
	}
	j.run(t, 3, func() {
		var ids []string
		for i := 0; len(ids) < 2; i++ {
			if j.nodes.NodeOf(j.nodes.Node(0), bankpb.OrderGrainID(strconv.Itoa(i))) == 1 {
				ids = append(ids, strconv.Itoa(i))
			}
		}
		s := &aStay{jobs: j, id: ids[0], other: ids[1]}
		j.order(s.id, "slow")
		for len(j.made()) == 0 {
			testkit.Advance(10 * time.Millisecond)
		}
		s.left.Go(func() { _ = j.nodes.Node(1).Leave(j.Context()) }) // a test may end the member first
		defer s.left.Wait()
		testkit.Advance(time.Second)
		f(s)
	}, opts...)
}

// read calls an order, and returns how long that took.
func (s *aStay) read(id string) time.Duration {
	s.Helper()
	began := time.Now()
	_, err := bankpb.NewOrderGrainClient(s.nodes.Node(0).Cluster, id).Remind(s.Context(), nil)
	require.NoError(s, err)
	return time.Since(began)
}

// postingAfterAMoment posts each charge with a delay, so that the charges don't wait for each other.
func postingAfterAMoment(ctx grain.Context, r *bankpb.ChargeRequest) error {
	return bankpb.OrderGrainSelf(ctx).PostCharge(ctx, r, state.After(time.Millisecond))
}

func TestStay_DefersNewCallsUntilTheMove(t *testing.T) {
	scheduling := func(ctx grain.Context, r *bankpb.ChargeRequest) error {
		return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, r, time.Now(), 0)
	}
	for name, tc := range map[string]struct {
		place func(grain.Context, *bankpb.ChargeRequest) error
		calls int
	}{"behind it": {nil, 1}, "delayed": {postingAfterAMoment, 1}, "several pages": {postingAfterAMoment, 100}, "scheduled": {scheduling, 1}} {
		t.Run(name, func(t *testing.T) {
			staying(t, &jobs{place: tc.place}, func(s *aStay) {
				s.order(s.id, slices.Repeat([]string{"next"}, tc.calls)...)
				testkit.Advance(6 * time.Second)
				assert.Len(s, s.made(), 1)
				assert.Less(s, s.read(s.id), 50*time.Millisecond)
				s.left.Wait()
				moved := s.made()[0].began.Add(9 * time.Second)
				assert.Less(s, time.Since(moved), 1500*time.Millisecond, "the member has left")
				testkit.Advance(3 * time.Second)
				require.Len(s, s.made(), 1+tc.calls)
				for _, a := range s.made()[1:] {
					assert.NotEqual(s, testkit.NodeAddress(1), a.member)
					assert.Less(s, a.began.Sub(moved), 200*time.Millisecond)
					assert.Zero(s, a.failingFor)
				}
				assert.Zero(s, interruptions(s.nodes))
			})
		})
	}
}

func TestStay_DeferredCallLeavesItsPlaceToOthers(t *testing.T) {
	staying(t, &jobs{place: postingAfterAMoment}, func(s *aStay) {
		s.order(s.id, "deferred")
		testkit.Advance(2 * time.Second)
		s.order(s.other, "other")
		testkit.Advance(4 * time.Second)
		assert.Equal(s, []string{"other"}, s.allSaved())
		testkit.Advance(time.Minute)
		assert.Equal(s, []string{"slow", "deferred"}, s.saved(s.id).Steps)
		made := s.made()
		require.Len(s, made, 3)
		assert.Less(s, made[2].began.Sub(made[0].began), 9*time.Second+2*time.Second, "it starts soon after the move")
	}, limit(2, 0))
}

// They keep overlapping, but neither wait for the stay nor prolong it.
func TestStay_RunsOtherCallsThatAwait(t *testing.T) {
	for name, oneWay := range map[string]bool{"requests": false, "one-way messages": true} {
		t.Run(name, func(t *testing.T) {
			staying(t, &jobs{}, func(s *aStay) {
				var callers sync.WaitGroup
				for range 25 {
					callers.Go(func() {
						_, err := s.nodes.Node(0).Do(s.Context(), &cluster.Call{ID: bankpb.OrderGrainID(s.id), Message: &bankpb.ChargeRequest{}, OneWay: oneWay})
						assert.NoError(s, err)
					})
					testkit.Advance(400 * time.Millisecond)
				}
				callers.Wait()
				testkit.Advance(time.Second)
				assert.Len(s, s.saved(s.id).Steps, 26)
				require.Len(s, s.made(), 26)
				for _, a := range s.made() {
					assert.Equal(s, a.began.Sub(s.made()[0].began) < 9*time.Second, a.member == testkit.NodeAddress(1))
				}
			})
		})
	}
}

func TestStay_FailsOverAsFastAsAnyCrash(t *testing.T) {
	for name, fault := range map[string]func(*testkit.Cluster, int){"kill": (*testkit.Cluster).Kill, "crash": (*testkit.Cluster).Crash} {
		t.Run(name, func(t *testing.T) {
			staying(t, &jobs{}, func(s *aStay) {
				testkit.Advance(2 * time.Second)
				s.read(s.id)
				fault(s.nodes, 1)
				assert.Less(s, s.read(s.id), 1300*time.Millisecond)
				testkit.Advance(20 * time.Second)
				assert.Equal(s, []string{"slow"}, s.saved(s.id).Steps)
			})
		})
	}
}

// The staying list has released the other identities, so their new owners need nothing more from the old one.
func TestStay_HoldsUpNoOtherIdentity(t *testing.T) {
	staying(t, &jobs{}, func(s *aStay) {
		s.nodes.Partition(0, 1)
		defer s.nodes.Network.HealAll()
		for i := range 20 {
			assert.Less(s, s.read(fmt.Sprint("other ", i)), 50*time.Millisecond)
		}
	})
}

func TestStay_AsksAgainAfterALostRequest(t *testing.T) {
	staying(t, &jobs{}, func(s *aStay) {
		owners := []string{"10.0.0.1", "10.0.0.3"}
		for _, owner := range owners {
			s.nodes.Network.Cut(testkit.Route{From: owner, To: "10.0.0.2"})
		}
		time.AfterFunc(100*time.Millisecond, func() {
			for _, owner := range owners {
				s.nodes.Network.Reset(owner, "10.0.0.2")
			}
			s.nodes.Network.HealAll()
		})
		assert.Less(s, s.read(s.id), time.Second)
	})
}

func TestStay_SurvivesABrokenLinkToANewOwner(t *testing.T) {
	for name, cutAfter := range map[string]time.Duration{"before the stay": 0, "during the stay": 3 * time.Second} {
		t.Run(name, func(t *testing.T) {
			s := &slowShop{takes: 30 * time.Second}
			testkit.Run(t, 5, func(t *testing.T, c *testkit.Cluster) {
				node := c.AddClient().Cluster
				s.charge(t, node, "posted")()
				testkit.Advance(time.Second)
				time.AfterFunc(cutAfter, func() { c.Partition(3, 4) })
				defer c.Network.HealAll()
				testkit.Advance(time.Millisecond)
				var leaving sync.WaitGroup
				leaving.Go(func() { c.Leave(3) })
				stop := keepCallingWithin(t, node, time.Second)
				testkit.Advance(20 * time.Second)
				stop()
				leaving.Wait()
				assert.EqualValues(t, slowOrders, s.started.Load())
			}, append(s.options(partition.New(), durablePurchase()), withDrainTime(time.Minute))...)
		})
	}
}

func TestStay_OutlastsItsNewOwner(t *testing.T) {
	s := &slowShop{takes: 9 * time.Second}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		s.charge(t, c.Node(0).Cluster, "posted")()
		for i, remove := range []func(int){c.Leave, c.Kill} {
			c.Add()
			testkit.Advance(time.Second)
			remove(3 + i)
		}
		testkit.Advance(10 * time.Second)
		assert.EqualValues(t, slowOrders, s.started.Load())
		assert.EqualValues(t, slowOrders, s.paid.Load())
	}, s.options(partition.New(), durablePurchase())...)
}

// A streamingCart's posted Add reports its progress through the cart's stream, by calling the cart once a second. It ends with a burst.
type streamingCart struct{ *cart }

func (c streamingCart) Add(ctx grain.Context, r *shoppb.AddRequest) (*shoppb.AddReply, error) {
	self := shoppb.NewCartGrainClient(ctx.Cluster(), ctx.Identity().Identity)
	switch r.GetItem() {
	case "post":
		return nil, grain.Post(ctx, grain.NewClient(ctx.Cluster(), shoppb.CartGrainKind, ctx.Identity().Identity),
			grain.Method{Name: shoppb.CartGrainAddMethod}, &shoppb.AddRequest{Item: "work"})
	case "token":
		return c.cart.Add(ctx, r)
	}
	return grain.Await(ctx, func(ctx context.Context) (_ bool, err error) {
		for i := 0; i < 60 && err == nil; i++ {
			if i < 8 {
				err = taking(time.Second)(ctx, attempt{})
			}
			if err == nil {
				_, err = self.Add(ctx, &shoppb.AddRequest{Item: "token", Count: 1})
			}
		}
		return true, err
	}, func(_ bool, err error) (*shoppb.AddReply, error) { return nil, err })
}

func TestStay_FeedsStreams(t *testing.T) {
	for name, successors := range map[string]int{"with a new owner": 1, "as the last member": 0} {
		t.Run(name, func(t *testing.T) {
			shelf := newShelf()
			kind := shoppb.NewCartKind(func() shoppb.CartGrain { return streamingCart{&cart{shelf: shelf}} }, durablePurchase())
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				client := shoppb.NewCartGrainClient(c.AddClient().Cluster, "1")
				_, err := client.Add(t.Context(), &shoppb.AddRequest{Item: "post"})
				require.NoError(t, err)
				var tokens int
				var reader sync.WaitGroup
				reader.Go(func() {
					for _, err := range client.Watch(t.Context(), &shoppb.WatchRequest{}) {
						if err == nil {
							tokens++
							<-time.After(15 * time.Millisecond)
						}
					}
				})
				testkit.Advance(time.Second)
				for range successors {
					c.Add()
				}
				c.Leave(0)
				reader.Wait()
				assert.Equal(t, 60, tokens)
			}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()))
		})
	}
}
