package assembled_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	state "github.com/protocluster/workshop/chapters/chapter4/10_state"
	assembled "github.com/protocluster/workshop/chapters/chapter4/11_lab"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const (
	term = time.Second     // lease duration
	ttl  = 3 * time.Second // how long until a silent member is removed from the view
)

// ready fails the test unless the required exercises and the given optional ones are
// implemented.
func ready(s *story.Story, optional ...string) {
	s.Need(assembled.Ready(optional...), story.Failure{Happened: "The lookup is incomplete.", Lesson: "Solve the earlier exercises first."})
}

func TestAssembled_PassesConformanceSuite(t *testing.T) {
	ready(story.Begin(t, "Your code passes the conformance suite for the library's own lookups."))
	testkit.TestLookup(t, func(testing.TB) cluster.IdentityLookup { return assembled.New() })
}

// checker checks for overlapping activations of an identity.
type checker struct {
	s *story.Story

	mu        sync.Mutex
	active    map[cluster.Identity]map[string]bool // addresses of each identity's activations
	most      int
	duplicate string // the identity with the most activations at once, and their addresses
	starts    map[cluster.Identity]int
}

func newChecker(s *story.Story) *checker {
	return &checker{s: s, active: make(map[cluster.Identity]map[string]bool), starts: make(map[cluster.Identity]int)}
}

// kind returns a kind whose actors reply with their address.
func (r *checker) kind() cluster.Kind {
	return cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		id, _ := cluster.IdentityOf(ctx)
		switch ctx.Message().(type) {
		case *actor.Started:
			r.begins(id, ctx.Self().Address)
		case *actor.Stopped:
			r.ends(id, ctx.Self().Address)
		case string:
			ctx.Respond(ctx.Self().Address)
		}
	}))
}

func (r *checker) begins(id cluster.Identity, address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.draw(trace.Start, "starts", id, address)
	r.starts[id]++
	if r.active[id] == nil {
		r.active[id] = make(map[string]bool)
	}
	r.active[id][address] = true
	if n := len(r.active[id]); n > r.most {
		r.most = n
		r.duplicate = fmt.Sprint(id, " on ", slices.Sorted(maps.Keys(r.active[id])))
	}
}

func (r *checker) ends(id cluster.Identity, address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.draw(trace.Stop, "stops", id, address)
	delete(r.active[id], address)
}

// draw adds an event to the lane of the node with the given address. The first node is n1.
func (r *checker) draw(kind trace.Kind, verb string, id cluster.Identity, address string) {
	const nodes = 8 // more than any test starts
	for n := range nodes {
		if testkit.NodeAddress(n) == address {
			r.s.Draw(trace.Event{Kind: kind, Lane: fmt.Sprint("n", n+1), Identity: id.String(), Text: verb + " " + id.String()})
		}
	}
}

// killed discards the activations on a killed node.
func (r *checker) killed(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, active := range r.active {
		delete(active, address)
	}
}

// on returns the number of activations on a node.
func (r *checker) on(address string) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, active := range r.active {
		if active[address] {
			n++
		}
	}
	return n
}

// once fails the test if any identity was ever active twice at the same time.
func (r *checker) once(s *story.Story) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.most > 1 {
		s.Fatal(story.Failure{
			Happened: "An identity was active on two members at the same time.", Got: r.duplicate, Want: "one member",
			Lesson: "Failover and Minority prevent two owners from overlapping. Check which of them admitted the second activation.", Read: "what-to-expect",
		})
	}
}

// settle waits for the voting set of the Minority exercise to grow to the whole cluster. Until
// then, a member's voters are the members it saw when it joined, and a set of two
// tolerates no failures.
func settle() { testkit.Advance(2 * term) }

func user(n int) cluster.Identity { return cluster.Identity{Kind: "user", Identity: fmt.Sprint(n)} }

// ask sends requests to 30 users through the node from, with a shared timeout. It returns
// the number of users at each address.
func ask(t *testing.T, s *story.Story, from *testkit.Node, timeout time.Duration) map[string]int {
	hosts := map[string]int{}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for n := range 30 {
		home, err := cluster.Request[string](ctx, from.Cluster, user(n), "where", cluster.Idempotent())
		if err != nil {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("%s did not reply within %v.", user(n), timeout), Got: err, Want: "a reply from any member",
				Lesson: "With this much time, the request should succeed. Check which exercise keeps rejecting it or waits forever.", Read: "what-to-expect",
			})
		}
		hosts[home]++
	}
	return hosts
}

func TestAssembled_FailsOverAfterKill(t *testing.T) {
	story.Bubble(t, "A killed member's actors are reactivated after its lease expires, and are never active twice.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s)
		r := newChecker(s)
		c := testkit.NewCluster(t, 3, testkit.WithClusterLogger(s.Logger()),
			testkit.WithLookup(assembled.New()), testkit.WithKinds(r.kind()), testkit.WithTTL(ttl))
		defer c.Close()
		settle()
		victim := testkit.NodeAddress(2)
		if hosts := ask(t, s, c.Node(0), time.Minute); hosts[victim] == 0 {
			s.Fatal(story.Failure{Happened: "None of the 30 users is hosted on the third member.", Got: hosts, Want: "about ten on each", Lesson: "Placement should spread the users evenly.", Read: "what-to-expect"})
		}
		s.Note("n3", "is killed")
		c.Kill(2)
		r.killed(victim)
		c.AwaitMembers(2)
		removed := time.Now()
		s.Note("n3", "is removed from the view")
		if hosts := ask(t, s, c.Node(0), 4*term); hosts[victim] > 0 {
			s.Fatal(story.Failure{Happened: "A killed member replied.", Got: hosts, Want: "two hosts", Lesson: "Check that the killed member's PIDs are invalidated.", Read: "what-to-expect"})
		}
		s.Note("n1", "reaches all users")
		if waited := time.Since(removed); waited < term {
			s.Fatal(story.Failure{
				Happened: "n3's users were reactivated while it could still have held a lease.",
				Got:      fmt.Sprint("a wait of ", waited), Want: fmt.Sprint("at least ", term),
				Lesson: "A silent member may still be running, so Admit in Failover must wait until its lease has expired.", Read: "what-to-expect",
			})
		}
		r.once(s)
	})
}

func TestAssembled_LeavesGracefully(t *testing.T) {
	story.Bubble(t, "No request fails during a rolling restart of three members.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s)
		r := newChecker(s)
		c := testkit.NewCluster(t, 3, testkit.WithClusterLogger(s.Logger()),
			testkit.WithLookup(assembled.New()), testkit.WithKinds(r.kind()), testkit.WithTTL(ttl))
		defer c.Close()
		client := c.AddClient()
		ask(t, s, client, time.Minute)
		for n := range 3 {
			c.Add()
			c.Leave(n)
			s.Note("", "node %d was replaced", n+1)
			ask(t, s, client, 5*time.Second)
		}
		for n := range 3 {
			if left := r.on(testkit.NodeAddress(n)); left > 0 {
				s.Fatal(story.Failure{Happened: "A member left with activations still running.", Got: left, Want: 0, Lesson: "A drain must not finish until every activation has stopped.", Read: "what-to-expect"})
			}
		}
	})
}

func TestAssembled_EvictsIdleActors(t *testing.T) {
	story.Bubble(t, "Idle actors are evicted, and are reactivated by the next request.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s)
		r := newChecker(s)
		lookup := assembled.NewWith(assembled.Config{Eviction: eviction.Policy{Idle: 10 * time.Second, Sweep: time.Second}})
		c := testkit.NewCluster(t, 3, testkit.WithClusterLogger(s.Logger()),
			testkit.WithLookup(lookup), testkit.WithKinds(lookup.Kind(r.kind())))
		defer c.Close()
		ask(t, s, c.Node(0), time.Minute)
		testkit.Advance(12 * time.Second)
		for n := range 3 {
			if active := r.on(testkit.NodeAddress(n)); active > 0 {
				s.Fatal(story.Failure{Happened: fmt.Sprintf("After 12s without requests, node %d still has activations.", n+1), Got: active, Want: 0,
					Lesson: "The idle timeout is 10s, with a sweep every second.", Read: "what-to-expect"})
			}
		}
		s.Note("", "all users were evicted")
		ask(t, s, c.Node(1), time.Minute)
		r.once(s)
	})
}

func TestAssembled_MinorityStopsServing(t *testing.T) {
	if assembled.Ready() == nil && assembled.Ready("4.9") != nil {
		t.Skip("requires the optional exercise Minority")
	}
	story.Bubble(t, "A partitioned member stops its actors before the other members reactivate them.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s, "4.9")
		r := newChecker(s)
		c := testkit.NewCluster(t, 3, testkit.WithClusterLogger(s.Logger()),
			testkit.WithLookup(assembled.New()), testkit.WithKinds(r.kind()), testkit.WithTTL(ttl))
		defer c.Close()
		settle()
		ask(t, s, c.Node(0), time.Minute)
		s.Note("n3", "is cut off")
		c.Pause(2)
		testkit.Advance(2 * term)
		if active := r.on(testkit.NodeAddress(2)); active > 0 {
			s.Fatal(story.Failure{Happened: "A member has been partitioned for two lease durations, and its actors are still running.", Got: active, Want: 0,
				Lesson: "Its lease has expired, so the other members are about to take over.", Read: "what-to-expect"})
		}
		ask(t, s, c.Node(0), ttl+4*term)
		s.Note("n1", "reaches all users")
		r.once(s)
		c.Resume(2)
		c.AwaitMembers(3)
		ask(t, s, c.Node(2), 10*time.Second)
		s.Note("n3", "rejoins and reaches all users")
	})
}

func TestAssembled_ChecksLeaseBeforeEachRequest(t *testing.T) {
	if assembled.Ready() == nil && assembled.Ready("4.9") != nil {
		t.Skip("requires the optional exercise Minority")
	}
	story.Bubble(t, "A request that is still in a mailbox when the lease expires is not handled.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s, "4.9")
		lookup := assembled.New()
		kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
			if _, request := ctx.Message().(string); request {
				<-time.After(2 * term)
				ctx.Respond("done")
			}
		}))
		c := testkit.NewCluster(t, 3, testkit.WithClusterLogger(s.Logger()),
			testkit.WithLookup(lookup), testkit.WithKinds(lookup.Kind(kind)), testkit.WithTTL(time.Minute))
		defer c.Close()
		settle()
		home := c.NodeOf(c.Node(0), user(1))
		s.Note(fmt.Sprint("n", home+1), "is cut off, with two slow requests for user/1")
		c.Pause(home)
		defer c.Resume(home)
		ctx, cancel := context.WithTimeout(t.Context(), 5*term)
		defer cancel()
		var callers sync.WaitGroup
		var handled atomic.Int32
		for range 2 {
			callers.Go(func() {
				if _, err := cluster.Request[string](ctx, c.Node(home).Cluster, user(1), "work"); err == nil {
					handled.Add(1)
				}
			})
		}
		callers.Wait()
		if n := handled.Load(); n != 1 {
			s.Fatal(story.Failure{
				Happened: "A member's lease expired during the first of two requests.",
				Got:      fmt.Sprint(n, " replies"), Want: "a reply to the first request only",
				Lesson: "MayActivate in Failover must accept a lease only until it expires, at the time that Minority computes.", Read: "what-to-expect",
			})
		}
	})
}

func TestAssembled_RejoinedMemberVotesUnderNewID(t *testing.T) {
	if assembled.Ready() == nil && assembled.Ready("4.9") != nil {
		t.Skip("requires the optional exercise Minority")
	}
	story.Bubble(t, "A member that rejoins under a new ID can keep its lease with a vote from one of the other two.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s, "4.9")
		r := newChecker(s)
		store := testkit.NewViewStore() // removal is permanent, so the member rejoins under a new ID
		sealed := testkit.WithConfig(func(node int, c *cluster.Config) *cluster.Config {
			adapted := *c
			adapted.Provider = store.For(fmt.Sprint(node))
			return &adapted
		})
		c := testkit.NewCluster(t, 3, testkit.WithClusterLogger(s.Logger()),
			testkit.WithLookup(assembled.New()), testkit.WithKinds(r.kind()), sealed)
		defer c.Close()
		settle()
		ask(t, s, c.Node(0), time.Minute)
		s.Note("n3", "is paused")
		c.Pause(2)
		testkit.Advance(ttl + 2*term)
		c.Resume(2)
		c.AwaitMembers(3)
		s.Note("n3", "rejoins")
		if hosts := ask(t, s, c.Node(1), 10*time.Second); hosts[testkit.NodeAddress(2)] == 0 {
			s.Fatal(story.Failure{Happened: "The member that rejoined hosts no users.", Got: hosts, Want: "about ten on each", Lesson: "Placement should spread the users evenly.", Read: "what-to-expect"})
		}
		s.Note("n3", "is cut off from n1 but reaches n2")
		c.Partition(0, 2)
		testkit.Advance(3 * term)
		ask(t, s, c.Node(1), term)
		s.Note("n2", "reaches all users")
		r.once(s)
	})
}

// vault is a state.Store that all members share.
type vault struct {
	mu    sync.Mutex
	saved map[cluster.Identity]state.Snapshot
}

func (v *vault) Load(_ context.Context, id cluster.Identity) (state.Snapshot, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.saved[id], nil
}

func (v *vault) Save(_ context.Context, id cluster.Identity, s state.Snapshot) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if s.Version != v.saved[id].Version+1 {
		return state.ErrStale
	}
	v.saved[id] = s
	return nil
}

func TestAssembled_NoAcknowledgedDepositIsLost(t *testing.T) {
	if assembled.Ready() == nil && assembled.Ready("4.10") != nil {
		t.Skip("requires the optional exercise State")
	}
	story.Bubble(t, "An acknowledged deposit survives when the account's host is killed.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s, "4.10")
		kind := assembled.Account(&vault{saved: make(map[cluster.Identity]state.Snapshot)})
		typed := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			adapted := *c
			adapted.Remote = c.Remote.With(remote.WithTypes(&state.Deposit{}, &state.Balance{}))
			return &adapted
		})
		c := testkit.NewCluster(t, 3, testkit.WithClusterLogger(s.Logger()),
			testkit.WithLookup(assembled.New()), testkit.WithKinds(kind), testkit.WithTTL(ttl), typed)
		defer c.Close()
		settle()
		id := kind.ID("savings")
		home := c.NodeOf(c.Node(0), id)
		from := c.Node((home + 1) % 3)
		for n := 1; n <= 20; n++ {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			// Retry with the same request ID if the outcome is unknown.
			got, err := cluster.Request[*state.Balance](ctx, from.Cluster, id, &state.Deposit{Request: fmt.Sprint("r", n), Amount: 1}, cluster.Idempotent())
			cancel()
			if err != nil || got.Amount != int64(n) {
				s.Fatal(story.Failure{Happened: fmt.Sprintf("Deposit number %d, of 1, was not added to the previously acknowledged balance.", n), Got: fmt.Sprint(got, ", ", err), Want: fmt.Sprint(n),
					Lesson: "Load the state before you handle a deposit, and save it before you reply.", Read: "what-to-expect"})
			}
			if n == 10 {
				s.Note("", "the account's host is killed")
				c.Kill(home)
			}
		}
	})
}
