package instants_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const (
	identities = 5
	victim     = 2 // the member that leaves or is killed

	// beat is the idle timeout, and the time between the bursts that no event starts. The two therefore coincide.
	beat = 10 * time.Millisecond
	// leadIn is the number of beats before the event.
	leadIn = 2
	// lifecycleBursts limits the bursts that activations start in one phase of a scene, since each burst may start further ones.
	lifecycleBursts = 8
	// timeout is the deadline of every call. It is long enough to outlast a failover.
	timeout = 10 * time.Second
)

// A leaseState is what a scene knows about its members' leases.
type leaseState int

const (
	unknown   leaseState = iota
	expired              // all of them
	returning            // no actor has handled a message since they expired
)

// A scene is one run of a workload.
type scene struct {
	event  event
	sort   sort
	random *rand.Rand // only the test's own goroutine uses it
	evicts bool       // the observed kind has an idle timeout
	first  int        // the number of the first identity
	seed   uint64     // for the bursts

	t       *testing.T
	cluster *testkit.Cluster
	work    workload
	kind    string             // the name of the workload's first kind
	callers []*cluster.Cluster // the nodes from which bursts are sent
	running sync.WaitGroup     // the bursts, and the goroutines that start them

	mu      sync.Mutex // guards the fields below, and the workload's records
	open    bool       // bursts may start
	closing bool       // the scene is over, and its nodes are closed without a handoff
	bursts  uint64     // how many have started
	spare   int        // how many more activations may start in this phase
	active  map[*actor.PID]cluster.Identity
	hosts   map[cluster.Identity]map[string]bool // the addresses on which each identity has started
	doomed  string                               // the address of the member that is killed, once it is
	lease   leaseState
	letters []*actor.DeadLetter
	ends    []func() // see background
}

func newScene(e event, s sort, random *rand.Rand) *scene {
	return &scene{
		event: e, sort: s, random: random, first: random.IntN(1000), seed: random.Uint64(),
		evicts: e == eviction || random.IntN(2) == 0,
		active: make(map[*actor.PID]cluster.Identity),
		hosts:  make(map[cluster.Identity]map[string]bool),
	}
}

// locked calls f with s.mu held.
func (s *scene) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

// id returns the ith identity of the observed kind.
func (s *scene) id(i int) cluster.Identity {
	return cluster.Identity{Kind: s.kind, Identity: strconv.Itoa(s.first + i)}
}

func (s *scene) anyID(random *rand.Rand) cluster.Identity { return s.id(random.IntN(identities)) }

// survivor returns a node that outlives every event.
func (s *scene) survivor() *cluster.Cluster { return s.callers[0] }

// excuses reports whether the event explains the error of a call from node. That requires that node itself is leaving.
func (s *scene) excuses(node *cluster.Cluster, err error) bool {
	leaves := node == s.callers[victim] && (s.event == leave || s.event == replace || s.event == shrink) ||
		node == s.callers[1] && s.event == shrink
	return leaves && (errors.Is(err, cluster.ErrClosed) || errors.Is(err, cluster.ErrNotJoined))
}

// run plays the scene in a new cluster.
func (s *scene) run(t *testing.T, work workload) {
	kinds := work.kinds()
	s.work, s.kind = work, kinds[0].Name
	var lookup cluster.IdentityLookup = partition.New()
	if s.sort == gossiped {
		lookup = disthash.New()
	}

	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		s.t, s.cluster = t, c
		s.prepare()
		defer s.endBackground()
		ctx, stop := context.WithCancel(t.Context())
		for _, n := range c.Nodes() {
			s.follow(ctx, n)
		}

		s.beats(leadIn)
		s.happen(ctx)
		s.beats(2)

		s.locked(func() { s.open = false })
		stop()
		s.running.Wait()
		testkit.Advance(time.Second)
		work.check(t)
		s.locked(func() { s.closing = true })
	}, testkit.WithSharedMessages(), testkit.WithLookup(lookup), testkit.WithKinds(kinds...),
		testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			c = c.With()
			c.Remote = c.Remote.With(remote.WithTypes(Ledger{}))
			return c
		}))
}

// prepare chooses the callers and the network's latency, and calls the workload's setUp method if it has one.
func (s *scene) prepare() {
	c := s.cluster
	if s.random.IntN(3) == 0 {
		c.AddClient()
	}
	for _, n := range c.Nodes() {
		s.callers = append(s.callers, n.Cluster)
	}
	if s.event == kill {
		s.callers[victim] = s.callers[0]
	}

	testkit.Advance(500 * time.Millisecond) // the members finish their handoffs
	if s.random.IntN(3) == 0 {
		c.Network.Shape(testkit.Link{Latency: time.Millisecond})
	}
	if w, ok := s.work.(interface{ setUp(*testing.T) }); ok {
		w.setUp(s.t)
	}
	s.locked(func() { s.open = true })
}

// background runs f until the workload has been checked. It requires s.mu to be held.
func (s *scene) background(f func(ctx context.Context)) {
	ctx, cancel := context.WithCancel(s.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		f(ctx)
	}()
	s.ends = append(s.ends, func() {
		cancel()
		<-done
	})
}

func (s *scene) endBackground() {
	for _, end := range s.ends {
		end()
	}
}

// follow records the dead letters of n, and starts bursts whenever it installs a view, until ctx is done.
func (s *scene) follow(ctx context.Context, n *testkit.Node) {
	n.System().Events().Subscribe(func(e any) {
		if letter, ok := e.(*actor.DeadLetter); ok {
			s.locked(func() { s.letters = append(s.letters, letter) })
		}
	})
	s.running.Go(func() {
		for range n.Views(ctx) {
			s.wave()
		}
	})
}

// beats starts a wave of bursts n times, each at an instant at which the actors of the last wave are idle.
func (s *scene) beats(n int) {
	for range n {
		<-time.After(beat)
		s.wave()
	}
}

// wave starts a few bursts, and lets the activations start more.
func (s *scene) wave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spare = lifecycleBursts
	for range 3 {
		s.startBurst()
	}
}

// startBurst starts a burst from a random node. It requires s.mu to be held.
func (s *scene) startBurst() {
	if !s.open {
		return
	}
	s.bursts++
	random := rand.New(rand.NewPCG(s.seed, s.bursts))
	s.running.Go(func() { s.work.burst(s.t, s.callers[random.IntN(len(s.callers))], random) })
}

// happen causes the event, and returns when it is over.
func (s *scene) happen(ctx context.Context) {
	c := s.cluster
	var leaving sync.WaitGroup
	defer leaving.Wait()
	if s.event == replace || s.event == shrink {
		node := c.Node(victim)
		leaving.Go(func() { assert.NoError(s.t, node.Leave(ctx)) })
	}

	switch s.event {
	case start, eviction, panics:
		for range 4 {
			s.disturb(ctx)
			s.beats(1)
		}
	case join, replace:
		joiner := c.New()
		s.follow(ctx, joiner)
		assert.NoError(s.t, joiner.Join(ctx))
	case leave:
		c.Leave(victim)
	case shrink:
		c.Leave(1)
	case kill:
		s.locked(func() { s.doomed = testkit.NodeAddress(victim) })
		c.Kill(victim)
		c.AwaitMembers(2)
	case lapse:
		s.lapse()
	}
}

// A command makes any actor of the observed kind stop or panic; see obey.
type command = wrapperspb.BoolValue

// disturb sends a command to two identities, unless the event is an eviction.
func (s *scene) disturb(ctx context.Context) {
	if s.event == eviction {
		return
	}
	for range 2 {
		id := s.anyID(s.random)
		s.running.Go(func() { _ = cluster.Send(ctx, s.survivor(), id, wrapperspb.Bool(s.event == panics)) })
	}
}

// obey carries out the message of ctx if it is a command.
func obey(ctx actor.Context) {
	switch m, ok := ctx.Message().(*command); {
	case ok && m.GetValue():
		panic("as commanded")
	case ok:
		ctx.Stop(ctx.Self())
	}
}

// lapse slows the network down until the members' leases have expired. They still hear from each other, so none is removed.
func (s *scene) lapse() {
	c := s.cluster
	c.Network.Shape(testkit.Link{Latency: 550 * time.Millisecond})
	for i := range 3 {
		s.running.Go(func() {
			<-time.After(c.Node(i).Stats().Lease)
			s.wave()
		})
	}
	testkit.Advance(990 * time.Millisecond)

	s.locked(func() { s.lease = expired })
	s.wave()
	testkit.Advance(beat)

	s.locked(func() { s.lease = returning })
	c.Network.Shape(testkit.Link{})
	testkit.Advance(1500 * time.Millisecond)

	for i := range 3 {
		stats := c.Node(i).Stats()
		assert.Zero(s.t, stats.Evictions, "removals of node %d", i)
		assert.Equal(s.t, s.sort != gossiped, stats.Lapses > 0, "whether the lease of node %d has lapsed", i)
	}
}
