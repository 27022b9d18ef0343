package spawn_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	spawn "github.com/protocluster/workshop/chapters/chapter2/01_spawn"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// world is a Tree of fake actors that the test controls.
type world struct {
	*spawn.Tree
	s    *story.Story
	over chan struct{} // closed when the test ends

	mu      sync.Mutex
	started []string // IDs, in order
	stopped []string
}

func newWorld(t *testing.T, s *story.Story) *world {
	w := &world{Tree: spawn.New(), s: s, over: make(chan struct{})}
	t.Cleanup(func() { close(w.over) })
	return w
}

// process is a fake actor. Its Start method calls begin, if set.
type process struct {
	w     *world
	begin func(id string)

	mu sync.Mutex
	id string // guarded by mu
}

func (p *process) Start(id string) {
	p.w.s.Note(id, "starts")
	p.mu.Lock()
	p.id = id
	p.mu.Unlock()
	p.w.mu.Lock()
	p.w.started = append(p.w.started, id)
	p.w.mu.Unlock()
	if p.begin == nil {
		return
	}
	done := make(chan struct{})
	go func() {
		defer story.Done(done)
		p.begin(id)
	}()
	select {
	case <-done:
	case <-p.w.over: // begin is blocked on a lock held by the caller of Start
	}
}

func (p *process) Stop() {
	p.mu.Lock()
	id := p.id
	p.mu.Unlock()
	if id == "" {
		id = "a rejected actor"
	}
	p.w.s.Note(id, "is told to stop")
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.w.stopped = append(p.w.stopped, id)
}

// try spawns an actor that does nothing and returns the result.
func (w *world) try(parent, name string) (id string, err error) {
	w.s.Note("", "SpawnNamed(%q, %q)", parent, name)
	if id, err = w.SpawnNamed(parent, name, &process{w: w}); err != nil {
		_ = w.s.Did("the call fails", err)
	}
	return id, err
}

// generate calls Spawn, and fails the test unless an actor starts with the returned ID.
func (w *world) generate(parent string) string {
	w.s.Note("", "Spawn(%q)", parent)
	id, err := w.Spawn(parent, &process{w: w})
	w.s.Need(err, story.Failure{Happened: "Spawn returned an error.", Lesson: "Spawn can always generate an unused name.", Read: "generated-names"})
	if !w.has(id) {
		w.s.Fatal(story.Failure{Happened: fmt.Sprintf("Spawn returned %q, but no actor has started with that ID.", id), Lesson: "Call Start with the ID before you return it.", Read: "generated-names"})
	}
	return id
}

// stopChildren calls StopChildren and returns the sorted IDs of the actors that it told to
// stop, separated by spaces.
func (w *world) stopChildren(parent string) string {
	w.s.Note("", "StopChildren(%q)", parent)
	w.StopChildren(parent)
	w.mu.Lock()
	defer w.mu.Unlock()
	stopped := w.stopped
	w.stopped = nil
	slices.Sort(stopped)
	return strings.Join(stopped, " ")
}

// start spawns an actor and fails the test unless it starts with the ID want.
func (w *world) start(parent, name, want string) {
	id, err := w.try(parent, name)
	w.s.Need(err, story.Failure{
		Happened: fmt.Sprintf("%s was rejected, although its name is available and its parent is running.", want), Lesson: "Reject a spawn only if the name is taken or the parent has stopped.",
		Read: "unique-names",
	})
	if !w.has(id) {
		w.s.Fatal(story.Failure{
			Happened: fmt.Sprintf("SpawnNamed returned %s before calling the actor's Start method.", id), Got: "an actor that has not started", Want: "an actor that has started",
			Lesson: "The caller may use the ID immediately. Call Start before you return, not in a separate goroutine.", Read: "calling-start-safely",
		})
	}
	if id != want {
		w.s.Fatal(story.Failure{Happened: "The child named " + name + " has the wrong ID.", Got: id, Want: want, Lesson: "Build the ID with the provided path function.", Read: "unique-names"})
	}
}

// mustReject fails the test with f unless the spawn is rejected with reason.
func (w *world) mustReject(parent, name string, reason error, f story.Failure) {
	before := w.starts()
	_, err := w.try(parent, name)
	switch {
	case err != nil && outcome(err) == err.Error():
		f.Misconception, f.Got, f.Want = "", err, reason
		f.Lesson = "Rejecting the spawn is correct, but callers use errors.Is to find out why. Return or wrap the error named in the doc comment."
	case !w.s.Is(err, reason):
		f.Got, f.Want = outcome(err), outcome(reason)
		f = f.If(err == nil)
	case w.starts() != before:
		f.Got, f.Want = "an error, but the actor was started", "an error, and no actor started"
		f.Misconception, f.Lesson = "", "Call Start only after the actor has been registered successfully."
	default:
		return
	}
	w.s.Fatal(f)
}

func outcome(err error) string {
	switch {
	case err == nil:
		return "started"
	case errors.Is(err, actor.ErrNameTaken):
		return "rejected: name taken"
	case errors.Is(err, actor.ErrStopped):
		return "rejected: parent stopped"
	}
	return err.Error()
}

// has reports whether the actor with the given ID has started.
func (w *world) has(id string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Contains(w.started, id)
}

func (w *world) starts() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.started)
}

// quiet is an actor that takes no lock, which could hide a data race. It counts its stops if stops is set.
type quiet struct{ stops *atomic.Int32 }

func (quiet) Start(string) {}

func (q quiet) Stop() {
	if q.stops != nil {
		q.stops.Add(1)
	}
}
