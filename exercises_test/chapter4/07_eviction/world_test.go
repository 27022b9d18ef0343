package eviction_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	idle  = 10 * time.Second
	sweep = time.Second
	tick  = sweep / 4 // lets the test act between sweeps
)

func user(n int) cluster.Identity { return cluster.NewClusterIdentity("user", fmt.Sprint(n)) }

// world is a member driven entirely by the test. It records the actors that its
// Passivator stops.
type world struct {
	*eviction.Passivator
	t      *testing.T
	s      *story.Story
	policy eviction.Policy
	began  time.Time
	cancel context.CancelFunc // stops Run
	ran    chan struct{}      // closed when Run returns
	over   chan struct{}      // closed when the test ends

	lingers bool // stopped actors don't end until the test ends them

	mu       sync.Mutex
	stopped  []stop
	stopping map[cluster.Identity]bool
	quit     map[cluster.Identity]time.Duration // when an actor last ended without having been stopped
	ghost    string                             // describes the first stop that seems to be meant for such an actor
	twice    string                             // the first actor that was stopped while already stopping
	used     map[cluster.Identity]lastUse       // the actors that start has started, until they end
	early    string                             // describes the first stop that the policy cannot justify
}

type stop struct {
	id cluster.Identity
	at time.Duration
}

func newWorld(t *testing.T, s *story.Story, policy eviction.Policy) *world {
	w := &world{t: t, s: s, policy: policy, began: time.Now(), ran: make(chan struct{}), over: make(chan struct{}),
		stopping: make(map[cluster.Identity]bool), quit: make(map[cluster.Identity]time.Duration), used: make(map[cluster.Identity]lastUse)}
	w.Passivator = eviction.New(policy, w.stop)
	ctx, cancel := context.WithCancel(t.Context())
	w.cancel = cancel
	go func() {
		defer story.Done(w.ran)
		w.Run(ctx)
	}()
	t.Cleanup(func() { close(w.over) })
	w.pass(tick) // offset the test from the sweeps
	return w
}

// stop is the Passivator's callback. Unless w.lingers is set, the actor ends before stop
// returns.
func (w *world) stop(id cluster.Identity) {
	w.s.NoteAs(story.Message("Passivator", id.String(), "stop"), id.String(), "is stopped")
	w.mu.Lock()
	w.stopped = append(w.stopped, stop{id, time.Since(w.began)})
	if w.ghost == "" && w.twice == "" && w.early == "" {
		w.ghost = w.describeGhost(id)
	}
	if w.stopping[id] && w.twice == "" {
		w.twice = id.String()
	}
	if w.early == "" {
		w.early = w.describeEarly(id)
	}
	w.stopping[id] = true
	w.mu.Unlock()
	if w.lingers {
		return
	}
	ended := make(chan struct{})
	go func() {
		defer story.Done(ended)
		w.end(id)
	}()
	select {
	case <-ended:
	case <-w.over:
	}
}

// end ends an actor and returns its buffered messages.
func (w *world) end(id cluster.Identity) []any {
	w.mu.Lock()
	if _, started := w.used[id]; started && !w.stopping[id] {
		w.quit[id] = w.now()
	}
	delete(w.stopping, id)
	delete(w.used, id)
	w.mu.Unlock()
	held := w.Ended(id)
	w.s.Note(id.String(), "has ended, %d buffered", len(held))
	return held
}

// pass advances the clock by d, rounded up to the next tick.
func (w *world) pass(d time.Duration) {
	w.t.Helper()
	for end := w.now() + d; w.now() < end; {
		<-time.After(tick - w.now()%tick)
		w.s.Settle(story.Failure{
			Misconception: "stops-under-its-lock",
			Happened:      "That is a deadlock.",
			Lesson:        "stop may call Ended before it returns, because an actor with an empty mailbox ends immediately. Unlock before you call stop.",
			Read:          "calling-stop-safely",
		})
		w.mu.Lock()
		twice := w.twice
		early := w.early
		ghost := w.ghost
		w.mu.Unlock()
		if ghost != "" {
			w.s.Fatal(story.Failure{
				Misconception: "an-ended-actor-stays-listed",
				Happened:      ghost,
				Lesson:        "An actor can end without being evicted. Check that Ended removes it from everything that sweep looks at.",
				Read:          "unknown-identities",
			})
		}
		if early != "" {
			w.reportEarly(early)
		}
		if twice != "" {
			w.s.Fatal(story.Failure{
				Misconception: "stops-each-sweep",
				Happened:      fmt.Sprintf("stop was called again for %s, which was already stopping.", twice),
				Lesson:        "Keep track of the actors that are stopping, or every sweep will queue another poison pill.",
				Read:          "when-an-actor-is-idle",
			})
		}
	}
}

// sleep blocks for d, or until the test ends.
func (w *world) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-w.over:
	}
}

// start starts an actor, and fails the test if Started rejects it.
func (w *world) start(id cluster.Identity) {
	w.t.Helper()
	if err := w.Started(id); err != nil {
		w.s.Need(w.s.Did(fmt.Sprintf("Started(%s)", id), err), story.Failure{
			Happened: fmt.Sprintf("Started rejected %s, although it has no actor.", id), Lesson: "A new activation may start once the previous one has ended.", Read: "one-activation-at-a-time",
		})
	}
	w.s.Note(id.String(), "starts")
	w.recordUse(id, "started")
}

// nameOf returns how a trace shows a message. The quiet ones have no fields, so it uses their type.
func nameOf(message any) string {
	if text, ok := message.(string); ok {
		return text
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", message), "eviction_test.")
}

// queue delivers a message, and fails the test if it is buffered.
func (w *world) queue(id cluster.Identity, message any) {
	w.t.Helper()
	w.s.NoteAs(story.Message("callers", id.String(), nameOf(message)), id.String(), "gets %s", nameOf(message))
	w.mu.Lock()
	stopping := w.stopping[id]
	w.mu.Unlock()
	if stopping {
		w.s.Fatal(story.Failure{Happened: fmt.Sprintf("%s was stopped, but should still be active.", id), Lesson: evictionRule, Read: "what-to-write"})
	}
	if _, work := message.(string); work { // the tests' other messages are quiet
		w.recordUse(id, "received a message")
	}
	if w.Deliver(id, message) {
		w.s.Fatal(story.Failure{
			Happened: fmt.Sprintf("A message for %s was buffered, although its actor is active and not stopping.", id), Lesson: "Buffer messages only while an actor is stopping.", Read: "messages-that-arrive-while-an-actor-is-stopping",
		})
	}
}

func (w *world) wasStopped(id cluster.Identity) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.stopped, func(s stop) bool { return s.id == id })
}

func (w *world) handle(id cluster.Identity, message any) {
	w.s.Note(id.String(), "has handled %s", nameOf(message))
	w.Handled(id, message)
}

func (w *world) use(id cluster.Identity, message any) {
	w.t.Helper()
	w.queue(id, message)
	w.handle(id, message)
}

// order returns the stopped identities, in the order they were stopped.
func (w *world) order() (ids []cluster.Identity) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.stopped {
		ids = append(ids, s.id)
	}
	return ids
}

// stoppedNames formats the stopped identities, sorted by name.
func (w *world) stoppedNames() string { return names(w.order()) }

// names sorts all by name and formats it.
func names(all []cluster.Identity) string {
	slices.SortFunc(all, func(a, b cluster.Identity) int { return strings.Compare(a.Identity, b.Identity) })
	return fmt.Sprint(all)
}

func (w *world) stops() int { return len(w.order()) }

// spared fails the test if id was stopped.
func (w *world) spared(id cluster.Identity, f story.Failure) {
	w.t.Helper()
	w.mu.Lock()
	i := slices.IndexFunc(w.stopped, func(s stop) bool { return s.id == id })
	w.mu.Unlock()
	if i >= 0 {
		f.Got, f.Want = fmt.Sprintf("stopped after %v", w.stopped[i].at), "not stopped yet"
		w.s.Fatal(f)
	}
}

// evicted checks that id, idle from the time since, was stopped within one sweep of its
// idle timeout.
func (w *world) evicted(id cluster.Identity, since time.Duration, f story.Failure) {
	w.t.Helper()
	w.mu.Lock()
	all := slices.DeleteFunc(slices.Clone(w.stopped), func(s stop) bool { return s.id != id })
	w.mu.Unlock()
	f.Want = fmt.Sprintf("stopped between %v and %v", since+idle, since+idle+sweep)
	switch {
	case len(all) == 0:
		f.Got = "not stopped"
	case all[0].at < since+idle || all[0].at > since+idle+sweep:
		f.Got = fmt.Sprintf("stopped at %v", all[0].at)
	default:
		return
	}
	w.s.Fatal(f)
}

// now returns the time since the world was created.
func (w *world) now() time.Duration { return time.Since(w.began) }
