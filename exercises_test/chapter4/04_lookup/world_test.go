package lookup_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// timeout is a caller's timeout. A start takes less than a second.
const timeout = 5 * time.Second

// world simulates three members and records the actors they start. By default, n1 owns
// every identity.
type world struct {
	t     *testing.T
	s     *story.Story
	nodes []*node
	over  chan struct{} // closed when the test ends, to release all waits

	// These fields script the test. Set them before use. Starts are numbered from 1.
	start        func(id cluster.Identity, nth int) (takes time.Duration, fault error)
	ignoreCancel bool                                               // starts ignore cancellation
	ready        func(n *node, id cluster.Identity, pid *actor.PID) // called before Start returns

	owner atomic.Pointer[placement] // not behind mu, which could hide a data race in a Locator

	mu     sync.Mutex
	starts map[cluster.Identity]int // total starts
	here   map[cluster.Identity]int // actors starting or running
	most   map[cluster.Identity]int // peak value of here

	starting atomic.Int32 // calls to Start in progress
}

func newWorld(t *testing.T, s *story.Story) *world {
	w := &world{t: t, s: s, over: make(chan struct{}),
		starts: make(map[cluster.Identity]int), here: make(map[cluster.Identity]int), most: make(map[cluster.Identity]int)}
	for i := range 3 {
		n := &node{world: w, self: cluster.Member{ID: fmt.Sprintf("n%d", i+1), Address: fmt.Sprintf("10.0.0.%d:8090", i+1), Status: cluster.Up}}
		n.Locator = lookup.New(n)
		w.nodes = append(w.nodes, n)
	}
	w.place(func(*node, cluster.Identity) (cluster.Member, error) { return w.nodes[0].self, nil })
	w.start = func(cluster.Identity, int) (time.Duration, error) { return 100 * time.Millisecond, nil }
	w.ready = func(*node, cluster.Identity, *actor.PID) {}
	t.Cleanup(func() { close(w.over) })
	return w
}

// A placement returns the owner of id in the view of the asked member.
type placement func(asked *node, id cluster.Identity) (cluster.Member, error)

// place changes the owners of identities. A Locator may be calling Owner meanwhile.
func (w *world) place(p placement) { w.owner.Store(&p) }

// node is one member. It implements lookup.Node for its own Locator.
type node struct {
	*lookup.Locator
	world *world
	self  cluster.Member
}

func (n *node) Self() cluster.Member { return n.self }

func (n *node) Owner(id cluster.Identity) (cluster.Member, error) {
	return (*n.world.owner.Load())(n, id)
}

func (n *node) Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error) {
	if m.ID == n.self.ID {
		return nil, fmt.Errorf("%s called Ask on itself", m.ID)
	}
	for _, other := range n.world.nodes {
		if other.self.ID == m.ID {
			n.world.s.Draw(story.Message(n.self.ID, m.ID, fmt.Sprintf("Ask(%s)", id)))
			pid, err := other.Serve(ctx, id)
			n.world.s.Draw(story.Reply(m.ID, n.self.ID, pid, err))
			return pid, err
		}
	}
	return nil, fmt.Errorf("unknown member %q", m.ID)
}

func (n *node) Start(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	w := n.world
	w.starting.Add(1)
	defer w.starting.Add(-1)
	nth := w.begin(id)
	w.s.NoteAs(trace.Event{Kind: trace.Start, Lane: n.self.ID, Identity: id.String()}, n.self.ID, "starts %s", id)
	takes, err := w.start(id, nth)
	if w.ignoreCancel {
		ctx = context.WithoutCancel(ctx)
	}
	if stopped := w.wait(ctx, takes); stopped != nil {
		err = stopped
	}
	if err != nil {
		w.s.NoteAs(trace.Event{Kind: trace.Stop, Lane: n.self.ID, Identity: id.String(), Failed: true}, n.self.ID, "start fails: %v", err)
		w.end(id)
		return nil, err
	}
	pid := actor.NewPID(n.self.Address, fmt.Sprintf("%s#%d", id, nth))
	w.s.Note(n.self.ID, "%s is running", pid.ID)
	w.ready(n, id, pid)
	return pid, nil
}

// wait sleeps for d. If d is zero, it returns without yielding.
func (w *world) wait(ctx context.Context, d time.Duration) error {
	if d == 0 {
		return nil
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-w.over:
		return errors.New("the test is over")
	}
}

func (w *world) begin(id cluster.Identity) (nth int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.starts[id]++
	w.here[id]++
	w.most[id] = max(w.most[id], w.here[id])
	return w.starts[id]
}

func (w *world) end(id cluster.Identity) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.here[id]--
}

// notifyEnded calls n.Ended on a new goroutine. The returned channel is closed when the call
// returns.
func (w *world) notifyEnded(n *node, id cluster.Identity, pid *actor.PID) (heard <-chan struct{}) {
	w.s.Note(n.self.ID, "%s has ended", pid.ID)
	done := make(chan struct{})
	go func() {
		defer story.Done(done)
		n.Ended(id, actor.NewPID(pid.Address, pid.ID))
	}()
	return done
}

// started returns how many times id was started, and the peak number of its concurrent
// activations.
func (w *world) started(id cluster.Identity) (times, peak int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.starts[id], w.most[id]
}

// caller is a call to Locate that may still be in progress.
type caller struct {
	done  chan struct{}
	pid   *actor.PID
	err   error
	after time.Duration // how long the call took
	drawn bool          // the trace shows the request, and so the reply
}

// call starts a lookup on n, and returns once the lookup has blocked or finished.
func (w *world) call(n *node, id cluster.Identity, timeout time.Duration) *caller {
	w.t.Helper()
	w.s.Note("callers", "ask %s for %s", n.self.ID, id)
	c := w.run(&caller{drawn: true}, n, id, timeout)
	w.settle()
	return c
}

func (w *world) dial(n *node, id cluster.Identity, timeout time.Duration) *caller {
	return w.run(new(caller), n, id, timeout)
}

func (w *world) run(c *caller, n *node, id cluster.Identity, timeout time.Duration) *caller {
	c.done = make(chan struct{})
	go func() {
		defer story.Done(c.done)
		ctx, cancel := context.WithTimeout(w.t.Context(), timeout)
		defer cancel()
		began := time.Now()
		c.pid, c.err = n.Locate(ctx, id)
		c.after = time.Since(began)
		if c.drawn {
			w.s.Draw(story.Reply(n.self.ID, "callers", c.pid, c.err))
		}
	}()
	return c
}

// settle fails the test if a goroutine is blocked on a mutex.
func (w *world) settle() {
	w.t.Helper()
	if w.starting.Load() == 0 {
		w.s.Settle(story.Failure{Happened: "A goroutine is blocked on a mutex that is not being released.",
			Lesson: "Unlock on every path, and never wait while you hold the lock.", Read: "independent-identities"})
		return
	}
	w.s.Settle(story.Failure{
		Misconception: "one-lock-for-all",
		Happened:      "A goroutine is blocked on a mutex that is held while an actor starts.",
		Lesson: "Holding the lock during a start blocks every other lookup on the member. Hold it only to read " +
			"and update the table, and make sure you unlock it.",
		Read: "independent-identities",
	})
}

// answer waits for c and returns its result.
func (w *world) answer(c *caller) (*actor.PID, error) {
	w.t.Helper()
	w.await(c)
	return c.pid, c.err
}

func (w *world) await(c *caller) {
	w.t.Helper()
	const tick = 5 * time.Millisecond // starts finish on a tick
	for began := time.Now(); time.Since(began) < 2*timeout; w.settle() {
		select {
		case <-c.done:
			return
		case <-time.After(tick):
		}
	}
	w.s.Fatal(story.Failure{
		Happened: "A lookup never returned, even after its deadline.",
		Lesson:   "Wake the waiting callers whether the start succeeds or fails, and stop waiting when the caller's context is done.", Read: "what-to-write",
	})
}

// locate looks up id on n, and fails the test on error.
func (w *world) locate(n *node, id cluster.Identity) *actor.PID {
	w.t.Helper()
	pid, err := w.answer(w.call(n, id, timeout))
	w.need(pid, err)
	return pid
}

// need fails the test unless a lookup returned a PID.
func (w *world) need(pid *actor.PID, err error) {
	w.t.Helper()
	if err == nil && pid == nil {
		err = errors.New("nil PID and nil error")
	}
	w.s.Need(err, story.Failure{
		Happened: "A lookup that should have succeeded did not return a PID.", Lesson: "The owner must start the actor once and return its PID to every caller.", Read: "what-to-write",
	})
}

// once checks that id was started the given number of times, with no overlap.
func (w *world) once(id cluster.Identity, times int, f story.Failure) {
	w.t.Helper()
	if n, peak := w.started(id); n != times || peak > 1 {
		f.Got = fmt.Sprintf("starts of %s: %d, concurrent actors: %d", id, n, peak)
		f.Want = fmt.Sprintf("starts of %s: %d, concurrent actors: 1", id, times)
		w.s.Fatal(f)
	}
}

// howOften returns a phrase such as "once" or "3 times".
func howOften(times int) string {
	if times == 1 {
		return "once"
	}
	return fmt.Sprint(times, " times")
}
