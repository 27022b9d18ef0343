package silence_test

import (
	"fmt"
	"testing"
	"time"

	silence "github.com/protocluster/workshop/chapters/chapter2/05_silence"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// probe is a health check, which does not count as activity.
type probe struct{}

func (probe) NotInfluenceReceiveTimeout() {}

// world simulates one actor on the test's goroutine.
type world struct {
	*silence.Timer
	s        *story.Story
	began    time.Time
	alarms   chan int        // alarms that have fired and are queued
	rung     int             // the number of alarms dequeued
	timeouts []time.Duration // the times at which the actor handled a ReceiveTimeout
}

func newWorld(t *testing.T, s *story.Story) *world {
	w := &world{s: s, began: time.Now(), alarms: make(chan int, 1000)}
	w.Timer = silence.New(func(number int) { w.alarms <- number })
	t.Cleanup(func() { _ = w.Set(0) }) // as the system does when an actor stops
	return w
}

// set sets the receive timeout and fails the test on an error.
func (w *world) set(d time.Duration) {
	err := w.Set(d)
	w.s.Need(w.s.Did(fmt.Sprintf("Set(%v)", d), err), story.Failure{
		Happened: "Set rejected a valid timeout.", Lesson: "Reject only negative durations.", Read: "setting-the-timeout",
	})
}

// advance advances the clock by d. Meanwhile the actor handles nothing but alarms.
func (w *world) advance(d time.Duration) {
	last, sameInstant := time.Now(), 0
	for end := time.After(d); ; {
		select {
		case number := <-w.alarms:
			w.rung++
			if sameInstant++; !time.Now().Equal(last) {
				last, sameInstant = time.Now(), 0
			}
			if sameInstant == 1000 {
				w.s.Fatal(story.Failure{
					Happened: "A thousand alarms fired without any time passing.",
					Lesson:   "A timer fires immediately if its duration is zero or negative. Where does that duration come from?", Read: "setting-the-timeout",
				})
			}
			if w.Due(number) {
				w.timeouts = append(w.timeouts, time.Since(w.began))
				w.s.Note("actor", "receives ReceiveTimeout")
				w.Handled(&actor.ReceiveTimeout{})
			}
		case <-end:
			return
		}
	}
}

// work simulates handling a message for the given duration.
func (w *world) work(message any, takes time.Duration) {
	if takes > 0 {
		<-time.After(takes)
	}
	w.s.Note("actor", "has handled %v", name(message))
	w.Handled(message)
}

func name(message any) string {
	if text, ok := message.(string); ok {
		return text
	}
	return fmt.Sprintf("%T", message)
}

// expect fails the test with f unless the actor received timeouts at exactly these times.
func (w *world) expect(f story.Failure, want ...time.Duration) {
	if got := fmt.Sprint(w.timeouts); got != fmt.Sprint(want) {
		f.Got, f.Want = "ReceiveTimeout at "+got, fmt.Sprint(want)
		w.s.Fatal(f)
	}
}
