package observe_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	observe "github.com/protocluster/workshop/chapters/chapter2/06_observe"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// world is a library actor system whose actors are measured by a Meter.
type world struct {
	*observe.Meter
	t      *testing.T
	s      *story.Story
	system *actor.System
	over   chan struct{} // closed when the test ends
}

func newWorld(t *testing.T, s *story.Story) *world {
	w := &world{Meter: observe.New(), t: t, s: s, system: actor.NewSystem(actor.WithLogger(s.Logger(errDeliberate))), over: make(chan struct{})}
	t.Cleanup(func() {
		close(w.over)
		ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
		defer cancel()
		w.system.Shutdown(ctx)
	})
	return w
}

// errDeliberate is the value that workers panic with.
var errDeliberate = errors.New("deliberate failure")

// worker sleeps when it receives a duration, panics on "fail", and echoes any other
// string.
type worker struct{}

func (worker) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case time.Duration:
		<-time.After(m)
		ctx.Respond("done")
	case string:
		if m == "fail" {
			panic(errDeliberate)
		}
		ctx.Respond(m)
	}
}

// work blocks for d, or until the test ends.
func (w *world) work(d time.Duration) {
	select {
	case <-time.After(d):
	case <-w.over:
	}
}

// spawn starts a worker with the given label.
func (w *world) spawn(label string) *actor.PID {
	w.s.Note(label, "an actor starts")
	pid := w.system.Spawn(actor.PropsFromProducer(func() actor.Actor { return worker{} }, actor.WithReceiverMiddleware(w.Middleware(label))))
	<-time.After(time.Millisecond) // let it handle Started
	return pid
}

// ask sends message to a worker and returns the error, if any.
func (w *world) ask(pid *actor.PID, message any) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	w.s.Note("", "sends %v", message)
	_, err := w.system.Ask(ctx, pid, message)
	return err
}

func (w *world) stop(pid *actor.PID) {
	if err := w.system.StopAndWait(w.t.Context(), pid); err != nil {
		w.t.Fatal(err)
	}
	w.s.Note("", "an actor stops")
}

// read returns the statistics for a label and fails the test on an error.
func (w *world) read(label string) (stats observe.Stats) {
	<-time.After(time.Millisecond) // a reply can arrive before its message is counted
	var err error
	read := make(chan struct{})
	go func() {
		defer story.Done(read)
		stats, err = w.Read(label)
	}()
	w.s.Settle(blocked)
	<-read
	w.s.Need(w.s.Did("Read("+label+")", err), story.Failure{Happened: "Read failed for the label " + label + ", although it has middleware.", Lesson: "A label must be readable as soon as Middleware returns.", Read: "labels"})
	return stats
}

// blocked is the failure for a meter that holds its lock while an actor runs.
var blocked = story.Failure{
	Misconception: "blocks-the-actor",
	Happened:      "While one worker was busy, another goroutine was blocked on a mutex.",
	Lesson:        "The handler may run for any length of time, so don't hold a lock around next. Metrics must not slow down the code they measure.",
	Read:          "locking",
}

// expect fails the test with f unless got equals want. If there are symptoms, got must be
// one of them for the failure to name f's misconception.
func (w *world) expect(got, want any, f story.Failure, symptoms ...any) {
	if got != want {
		f.Got, f.Want = got, want
		w.s.Fatal(f.If(len(symptoms) == 0 || slices.Contains(symptoms, got)))
	}
}
