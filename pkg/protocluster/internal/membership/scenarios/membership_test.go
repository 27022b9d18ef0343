package scenarios_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestMembership_ThreeFormOneView(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.start("a"), w.start("b"), w.start("c")
		took := w.converge(3*time.Second, a, b, c)
		t.Logf("three nodes started together converged after %v", took)
		w.pass(5 * time.Second)
		for _, n := range w.nodes {
			self, v := n.View()
			events := n.host.takeEvents()
			leasedOnce := counts(events, "regained") == 1 && counts(events, "lapsed")+counts(events, "evicted") == 0
			if !slices.Contains(events, "installed "+self+" "+ids(v)) || !leasedOnce {
				t.Errorf("%s got unexpected host events %q", n.name, events)
			}
			s := n.Stats()
			if s.Self != self || s.Epoch != v.Epoch || s.Members != 3 || !s.Serves || s.Views == 0 || s.Grants == 0 || s.StoreReads == 0 ||
				s.Violations+s.Evictions+s.Lapses+s.Dropped+s.StoreErrors > 0 || s.StoreAge < 0 || s.StoreAge > 10*time.Second {
				t.Errorf("%s has unexpected stats %+v", n.name, s)
			}
			if left := time.Until(n.Until()); left <= 0 || left > time.Second {
				t.Errorf("lease of %s expires in %v, want (0, 1s]", n.name, left)
			}
		}
		if joiners := w.store.Record("shop").Joiners; len(joiners) > 0 {
			t.Errorf("join requests = %q, want none", joiners)
		}
	})
}

func TestMembership_NineStartConcurrently(t *testing.T) {
	inWorld(t, func(w *world) {
		var nodes []*node
		for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h", "i"} {
			nodes = append(nodes, w.start(name))
		}
		took := w.converge(5*time.Second, nodes...)
		t.Logf("nine nodes started together converged after %v", took)
	})
}

func TestNew_ReportsAllErrors(t *testing.T) {
	_, err := membership.New(membership.Config{Self: sealedview.Member{ID: "$store"}, Params: sealedview.Params{Lease: 1}})
	for _, text := range []string{"invalid member ID", "Store, Conflict", "renewal interval"} {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("New = %v, want an error containing %q", err, text)
		}
	}
}

// Claim names the previous owner, and succeeds after that member's barrier or answer.
func TestClaim(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.start("a")
		w.converge(5*time.Second, a)
		a.host.slow = true // a never releases its identities
		b := w.start("b")
		w.until(3*time.Second, "b serves", b.Serves)
		_, v := b.View()
		identity := slices.IndexFunc(make([]int, identities), func(int) bool { return false })
		for k := range identities {
			if owner(v, k) == "b1" {
				identity = k
			}
		}
		claim := func(n *node, answers ...membership.Release) membership.AcquireResult {
			return n.TryAcquire(func(v *sealedview.View) string { return owner(v, identity) }, func(epoch uint64) {
				if epoch != v.Epoch {
					t.Errorf("hold(%d), want %d", epoch, v.Epoch)
				}
			}, answers...)
		}
		c := claim(b)
		if c.Granted() || !c.Leased || !c.Assigned || !slices.Equal(c.PendingReleases, []string{"a0"}) || c.Stamp != v.Stamp || c.Changed == nil {
			t.Errorf("b's claim of an identity that a holds = %+v", c)
		}
		if c := claim(a); c.Granted() || !c.Leased || c.Assigned || len(c.PendingReleases) > 0 {
			t.Errorf("a's claim of an identity that b owns = %+v", c)
		}
		if c := claim(b, membership.Release{View: v.Before, Member: "a0"}, membership.Release{View: v.Stamp, Member: "c"}); c.Granted() {
			t.Error("Claim accepted an answer from another member or view")
		}
		if c := claim(b, membership.Release{View: v.Stamp, Member: "a0"}); !c.Granted() || c.Changed != nil {
			t.Errorf("Claim with a's answer = %+v, want held", c)
		}
		c = claim(b)
		go func() {
			a.host.mu.Lock()
			a.host.held = nil
			a.host.mu.Unlock()
			a.Released(v.Stamp, "b1")
		}()
		for !c.Granted() { // Changed may be closed for another reason
			w.closes(c.Changed)
			c = claim(b)
		}
	})
}

// A carried lease lets the node serve, but a claim fails until it has a lease in the new view.
func TestClaim_OnACarriedLease(t *testing.T) {
	inWorld(t, func(w *world) {
		c := w.three()[2]
		w.pass(time.Second)
		w.Shape(testkit.Link{Latency: 100 * time.Millisecond})
		self, _ := c.View()
		mine := func(*sealedview.View) string { return self }
		w.start("d")
		w.until(10*time.Second, "c has installed a view of four", func() bool { _, v := c.View(); return len(v.Members) == 4 })

		claimed := c.TryAcquire(mine, func(uint64) { t.Error("hold was called") })
		if claimed.Leased || claimed.Assigned || claimed.Epoch == 0 || !c.Serves() {
			t.Fatalf("Claim = %+v, Serves = %t, want a refusal while c serves", claimed, c.Serves())
		}
		for !claimed.Granted() {
			w.closes(claimed.Changed)
			claimed = c.TryAcquire(mine, func(uint64) {})
		}
		if events := c.host.takeEvents(); slices.Contains(events, "lapsed") {
			t.Errorf("host events = %q, want no lapse", events)
		}
	})
}

// Nothing can be claimed under a view until the host has seen it.
func TestClaim_AndViews(t *testing.T) {
	inWorld(t, func(w *world) {
		gate := make(chan struct{})
		open := sync.OnceFunc(func() { close(gate) })
		defer open()
		var blocked atomic.Bool
		a := w.start("a", func(c *membership.Config) { c.Host = &gated{Host: c.Host, blocked: &blocked, gate: gate} })
		w.converge(5*time.Second, a)
		blocked.Store(true)
		b := w.start("b")
		w.until(5*time.Second, "a has installed a view of two", func() bool { _, v := a.View(); return v != nil && len(v.Members) == 2 })
		c := a.TryAcquire(func(*sealedview.View) string { return "a0" }, func(uint64) { t.Error("hold was called") })
		if c.Granted() || c.Leased || c.Stamp != (sealedview.Stamp{}) {
			t.Errorf("Claim under a view that the host has not seen = %+v", c)
		}
		w.pass(2 * time.Second)
		if !a.Serves() {
			t.Error("a slow host caused the lease to expire")
		}
		blocked.Store(false)
		open()
		w.closes(c.Changed)
		w.converge(time.Second, a, b)
	})
}

// gated is a Host whose Installed method can be blocked.
type gated struct {
	membership.Host
	blocked *atomic.Bool
	gate    chan struct{}
}

func (g *gated) Installed(self string, v *sealedview.View) {
	if g.blocked.Load() {
		<-g.gate
	}
	g.Host.Installed(self, v)
}

// sleeper is a Clock that simulates suspension without advancing the bubble's time.
type sleeper struct {
	start  time.Time
	slept  atomic.Int64
	onRead atomic.Pointer[func()] // called by the next Asleep
}

func (s *sleeper) Now() time.Duration { return time.Since(s.start) }

func (s *sleeper) Asleep() time.Duration {
	if f := s.onRead.Swap(nil); f != nil {
		(*f)()
	}
	return time.Duration(s.slept.Load())
}

func (s *sleeper) sleep(d time.Duration) { s.slept.Add(int64(d)) }

// A suspension invalidates earlier grants.
func TestSleep(t *testing.T) {
	inWorld(t, func(w *world) {
		clock := &sleeper{start: time.Now()}
		a, c := w.start("a"), w.start("c")
		b := w.start("b", func(c *membership.Config) { c.Clock = clock })
		w.converge(5*time.Second, a, b, c)
		b.host.takeEvents()
		testkit.Advance(45 * time.Millisecond)
		clock.sleep(40 * time.Millisecond)
		w.pass(2 * time.Second)
		if events := b.host.takeEvents(); len(events) > 0 {
			t.Errorf("host events after a 40ms suspension = %q, want none", events)
		}
		w.Partition("a", "b") // prevents new grants
		w.Partition("b", "c")
		clock.sleep(300 * time.Millisecond)
		w.pass(51 * time.Millisecond)
		if b.Serves() {
			t.Error("b serves after a suspension")
		}
		if c := b.TryAcquire(func(*sealedview.View) string { return "b2" }, func(uint64) { t.Error("Claim succeeded after a suspension") }); c.Leased {
			t.Errorf("%+v", c)
		}
		w.HealAll()
		w.until(300*time.Millisecond, "b serves again", b.Serves)
		if events := b.host.takeEvents(); !slices.Equal(events, []string{"lapsed", "regained"}) {
			t.Errorf("host events = %q, want lapsed, regained", events)
		}
		if s := b.Stats(); s.Sleeps != 1 || s.Lapses != 1 {
			t.Errorf("stats = %+v, want one suspension and one lapse", s)
		}
	})
}

// Serves detects a suspension without waiting for the next tick.
func TestSleep_Serves(t *testing.T) {
	inWorld(t, func(w *world) {
		clock := &sleeper{start: time.Now()}
		a, c := w.start("a"), w.start("c")
		b := w.start("b", func(c *membership.Config) { c.Clock = clock })
		w.converge(5*time.Second, a, b, c)
		w.Partition("a", "b") // prevents new grants
		w.Partition("b", "c")
		clock.sleep(300 * time.Millisecond)
		testkit.Advance(time.Millisecond)
		for range 3 {
			if b.Serves() {
				t.Error("b serves 1ms after a suspension")
			}
		}
		testkit.Advance(time.Microsecond)
		if b.Serves() || b.Stats().Sleeps != 1 {
			t.Errorf("Serves = %t, Sleeps = %d, want false, 1", b.Serves(), b.Stats().Sleeps)
		}
		b.host.takeEvents()
		w.HealAll()
		w.until(500*time.Millisecond, "b serves again", b.Serves)
	})
}

func TestSleep_ProcessedDuringServes(t *testing.T) {
	inWorld(t, func(w *world) {
		clock := &sleeper{start: time.Now()}
		a, c := w.start("a"), w.start("c")
		b := w.start("b", func(c *membership.Config) { c.Clock = clock })
		w.converge(5*time.Second, a, b, c)
		w.Partition("a", "b") // prevents new grants
		w.Partition("b", "c")
		defer w.HealAll()
		testkit.Advance(time.Millisecond)
		clock.sleep(time.Minute)
		clock.onRead.Store(new(func() { b.Released(sealedview.Stamp{}, "") })) // any step will do
		if b.Serves() {
			t.Error("b serves after a suspension")
		}
	})
}

// Claim detects a suspension without waiting for the next tick.
func TestSleep_Claim(t *testing.T) {
	inWorld(t, func(w *world) {
		clock := &sleeper{start: time.Now()}
		a := w.start("a", func(c *membership.Config) { c.Clock = clock })
		w.converge(5*time.Second, a)
		_, before := a.View()
		clock.sleep(time.Hour)
		if c := a.TryAcquire(func(*sealedview.View) string { return "a0" }, func(uint64) { t.Error("Claim succeeded after a suspension") }); c.Leased {
			t.Errorf("%+v", c)
		}
		w.converge(5*time.Second, a, w.start("b"))
		if _, v := a.View(); v.Epoch < before.Epoch+uint64(time.Hour.Milliseconds()) {
			t.Errorf("after a 1h suspension, epoch %d follows %d; want epochs to track the wall clock", v.Epoch, before.Epoch)
		}
	})
}

// A store read that started before a suspension does not confirm the view.
func TestSleep_DuringStoreRead(t *testing.T) {
	inWorld(t, func(w *world) {
		clock := &sleeper{start: time.Now()}
		a := w.start("a", func(c *membership.Config) { c.Clock = clock })
		w.converge(5*time.Second, a)
		const delay = 200 * time.Millisecond
		w.store.Delay(delay)
		for range 10 { // eventually a suspension overlaps a read
			w.pass(1730 * time.Millisecond)
			if !a.Serves() || a.Stats().StoreAge < 0 {
				t.Fatalf("a has no lease or no view confirmation: %+v", a.Stats())
			}
			clock.sleep(time.Hour)
			testkit.Advance(60 * time.Millisecond)
			for begin := time.Now(); time.Since(begin) < delay-70*time.Millisecond; testkit.Advance(10 * time.Millisecond) {
				if s := a.Stats(); s.Serves || s.StoreAge >= 0 {
					t.Fatalf("a read from before the suspension confirmed the view: %+v", s)
				}
			}
		}
	})
}

// Each member redials a rejoining node, because an existing connection does not prove
// that new ones can be made.
func TestMembership_RejoinNeedsNewConnection(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := w.three()
		b := nodes[1]
		dials := func() int {
			return w.Dials(testkit.Route{From: "a", To: "b"}) + w.Dials(testkit.Route{From: "c", To: "b"})
		}
		before := dials()
		data := w.store.Record("shop").Data
		v, err := sealedview.Parse(data)
		if err != nil {
			t.Fatal(err)
		}
		w.store.Stall("a", "c")
		next := *v // remove b by editing the record
		next.Before, next.Epoch, next.Seal, next.Nonce = v.Stamp, v.Epoch+1, "hand", "hand"
		next.Previous = v.Voters()
		next.Members = slices.DeleteFunc(slices.Clone(v.Members), func(m sealedview.Member) bool { return m.ID == "b1" })
		data, err = next.Encode()
		if err != nil {
			t.Fatal(err)
		}
		w.store.Overwrite("shop", data)
		w.pass(time.Second)
		w.store.Heal()
		w.converge(5*time.Second, nodes...)
		if self, _ := b.View(); self != "b1.2" {
			t.Errorf("b's ID = %s, want b1.2", self)
		}
		if now := dials(); now != before+2 {
			t.Errorf("dials to b = %d, want %d + 2", now, before)
		}
	})
}

// Idle connections are closed.
func TestMembership_ClosesIdleConnections(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := w.three()
		nodes[2].stop()
		testkit.Advance(2 * time.Minute)
		for _, n := range nodes[:2] {
			if s := n.Stats(); s.Connections != 1 {
				t.Errorf("%s has %d connections, want one", n.name, s.Connections)
			}
		}
	})
}

// A stalled connection is soon closed and redialed.
func TestMembership_StalledConnections(t *testing.T) {
	inWorld(t, func(w *world) {
		w.three()
		before := w.dials("a", "b") // in either direction
		w.Partition("a", "b")
		w.pass(2 * time.Second)
		if now := w.dials("a", "b"); now < before+2 {
			t.Errorf("%d dials after a 2s partition, want at least %d + 2", now, before)
		}
	})
}

func TestServes_DoesNotAllocate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := runningMembership(t)
		if n := testing.AllocsPerRun(1000, func() { s.Serves() }); n != 0 {
			t.Errorf("Serves allocates %v times", n)
		}
	})
}

// runningMembership returns the running Membership of a single-node cluster. Benchmarks use it in
// real time.
func runningMembership(t testing.TB) *membership.Membership {
	t.Helper()
	host := &waiting{served: make(chan struct{})}
	s, err := membership.New(membership.Config{
		Name: "shop", Self: sealedview.Member{ID: "a", Address: "a:1"}, Store: new(memory), Conflict: errConflict, Host: host,
		Service: membership.NewService(), Dial: noDial, Verify: func(context.Context, string) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	<-host.served
	return s
}

// waiting is a Host that signals when its node first serves.
type waiting struct {
	served chan struct{}
	once   sync.Once
}

func (*waiting) Installed(string, *sealedview.View) {}
func (*waiting) Evicted(string, *sealedview.View)   {}
func (*waiting) Lapsed()                            {}
func (w *waiting) Regained()                        { w.once.Do(func() { close(w.served) }) }

func BenchmarkServes(b *testing.B) {
	s := runningMembership(b)
	b.ReportAllocs()
	for b.Loop() {
		if !s.Serves() {
			b.Fatal("Serves = false")
		}
	}
}

func BenchmarkServes_Parallel(b *testing.B) {
	s := runningMembership(b)
	b.ResetTimer()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			s.Serves()
		}
	})
}

func BenchmarkClaim(b *testing.B) {
	s := runningMembership(b)
	b.ReportAllocs()
	for b.Loop() {
		if !s.TryAcquire(func(*sealedview.View) string { return "a" }, func(uint64) {}).Granted() {
			b.Fatal("Claim failed")
		}
	}
}
