package cluster_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// overlaps detects activations that start before their predecessor has stopped.
type overlaps struct {
	mu         sync.Mutex
	active     map[string]string // host address by identity
	violations []string
}

// kind returns a kind whose actors take takes(address) to stop on the member at address.
func (o *overlaps) kind(takes func(address string) time.Duration) cluster.Kind {
	o.active = make(map[string]string)
	return cluster.NewKind("thing", actor.PropsFromFunc(func(ctx actor.Context) {
		id, _ := cluster.IdentityOf(ctx)
		here := ctx.Self().Address
		switch ctx.Message().(type) {
		case *actor.Started:
			o.mu.Lock()
			defer o.mu.Unlock()
			if there := o.active[id.Identity]; there != "" {
				o.violations = append(o.violations, fmt.Sprintf("%s started on %s while still active on %s", id, here, there))
			}
			o.active[id.Identity] = here
		case *actor.Stopping:
			pause(takes(here))
			o.mu.Lock()
			defer o.mu.Unlock()
			delete(o.active, id.Identity)
		case string:
			ctx.Respond("yes")
		}
	}))
}

// pause blocks for d. It never receives from an expired timer, which can crash the race
// detector in a bubble (go.dev/issue/78156).
func pause(d time.Duration) {
	if d > 0 {
		<-time.After(d)
	}
}

func (o *overlaps) check(t *testing.T) {
	t.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, fault := range o.violations {
		t.Error(fault)
	}
}

// If the view changes again while previous owners are still saving, new activations wait
// for all of them.
func TestEventualHandoff_ConsecutiveViewChanges(t *testing.T) {
	for name, next := range map[string]func(c *testkit.Cluster){
		"leave": func(c *testkit.Cluster) { c.Leave(1) },
		"join":  func(c *testkit.Cluster) { c.Add() },
	} {
		t.Run(name, func(t *testing.T) {
			var o overlaps
			began := time.Time{}
			kind := o.kind(func(address string) time.Duration {
				if address == testkit.NodeAddress(1) && time.Since(began) < time.Second {
					return 0
				}
				return 3 * time.Second
			})
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				client := c.AddClient()
				visit := func() {
					var callers sync.WaitGroup
					for i := range 60 {
						callers.Go(func() { ask(t, client, kind.ID(fmt.Sprint(i)), "there?") })
					}
					callers.Wait()
				}
				visit()
				began = time.Now()
				c.Add()
				var all sync.WaitGroup
				all.Go(visit)
				testkit.Advance(time.Second)
				all.Go(func() { next(c) })
				testkit.Advance(2100 * time.Millisecond)
				visit()
				all.Wait()
				o.check(t)
			}, testkit.WithKinds(kind))
		})
	}
}

// A previous owner that has released everything is not asked again while others are still
// saving.
func TestEventualHandoff_SkipsReleasedOwners(t *testing.T) {
	const latency = 20 * time.Millisecond
	var o overlaps
	var saves atomic.Bool
	kind := o.kind(func(address string) time.Duration {
		if saves.Load() && address == testkit.NodeAddress(0) {
			return 5 * time.Second
		}
		return 0
	})
	testkit.Run(t, 12, func(t *testing.T, c *testkit.Cluster) {
		for i := range 300 {
			ask(t, c.Node(0), kind.ID(fmt.Sprint(i)), "there?")
		}
		saves.Store(true)
		c.Network.Shape(testkit.Link{Latency: latency})
		next := c.Add()
		testkit.Advance(2 * time.Second)
		began := 0
		for i := range 50 {
			id, asked := kind.ID(fmt.Sprint("new ", i)), time.Now()
			ask(t, next, id, "there?")
			if took := time.Since(asked); c.NodeOf(next, id) == 12 {
				assert.Equal(t, 2*latency, took, "one round trip")
				began++
			}
		}
		assert.NotZero(t, began)
		saves.Store(false)
		testkit.Advance(5 * time.Second)
		o.check(t)
	}, testkit.WithKinds(kind))
}

// A member that steps aside because it cannot be dialed is still reachable over
// established connections, so new owners wait for its activations too.
func TestEventualHandoff_MemberStepsAside(t *testing.T) {
	for name, lookup := range map[string]cluster.IdentityLookup{"eventual": disthash.New(), "sealed views": partition.New()} {
		t.Run(name, func(t *testing.T) {
			var o overlaps
			kind := o.kind(func(string) time.Duration { return 2 * time.Second })
			cluster.Eventual()(&kind)
			s := new(shut)
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				for _, n := range c.Nodes() {
					for i := range 30 {
						ask(t, n, kind.ID(fmt.Sprint(i)), "there?")
					}
				}
				s.close(2)
				client := c.AddClient()
				began := time.Now()
				var callers sync.WaitGroup
				for i := range 30 {
					callers.Go(func() { ask(t, client, kind.ID(fmt.Sprint(i)), "there?") })
				}
				callers.Wait()
				assert.Less(t, time.Since(began), 4*time.Second)
				up, _ := c.Node(0).View().At(testkit.NodeAddress(2))
				assert.NotEqual(t, cluster.Up, up.Status)
				o.check(t)
			}, testkit.WithKinds(kind), testkit.WithLookup(lookup), behind(s))
		})
	}
}

// When two members join in quick succession, a request to the first does not stall on an
// identity that immediately moves to the second.
func TestEventualHandoff_ConcurrentJoins(t *testing.T) {
	for after := range 8 {
		var o overlaps
		kind := o.kind(func(string) time.Duration { return 0 })
		testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
			c.Network.Shape(testkit.Link{Latency: 5 * time.Millisecond})
			first, second := c.New(), c.New()
			var all sync.WaitGroup
			all.Go(func() {
				testkit.Advance(time.Duration(after) * 5 * time.Millisecond)
				assert.NoError(t, second.Join(t.Context()))
			})
			assert.NoError(t, first.Join(t.Context()))
			for i := range 60 {
				all.Go(func() {
					asked := time.Now()
					ask(t, first, kind.ID(fmt.Sprint(i)), "there?")
					assert.Less(t, time.Since(asked), 500*time.Millisecond, "request to %d", i)
				})
			}
			all.Wait()
			o.check(t)
		}, testkit.WithKinds(kind))
	}
}

// hostCapturing is disthash, except that it keeps the host of the last node that joined.
type hostCapturing struct {
	*disthash.Lookup

	host cluster.Host
}

func (l *hostCapturing) Bind(host cluster.Host) (cluster.Locator, error) {
	l.host = host
	return l.Lookup.Bind(host)
}

// An identity can move away between a lookup's ownership check and its call to Activate.
// The member must not wait for the new owner, which would never release the identity.
func TestEventualHandoff_MovedBeforeActivate(t *testing.T) {
	var o overlaps
	var saved time.Time
	kind := o.kind(func(string) time.Duration { return time.Until(saved) })
	lookup := &hostCapturing{Lookup: disthash.New()}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for i := range 20 {
			ask(t, c.Node(0), kind.ID(fmt.Sprint(i)), "there?")
		}
		saved = time.Now().Add(5 * time.Second)
		c.Add() // the handoff from node 0 lasts until then
		moved, began := 0, time.Now()
		for i := 20; i < 40; i++ {
			if _, err := lookup.host.Activate(t.Context(), kind.ID(fmt.Sprint(i))); err != nil {
				assert.ErrorAs(t, err, new(*cluster.MovedError))
				moved++
			}
		}
		assert.Positive(t, moved, "identities that node 0 owns")
		assert.Less(t, time.Since(began), 500*time.Millisecond)
		testkit.Advance(5 * time.Second)
	}, testkit.WithKinds(kind), testkit.WithLookup(lookup))
}
