package watch_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	watch "github.com/protocluster/workshop/chapters/chapter2/04_watch"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// world is a Board whose actors start and stop under the test's control.
type world struct {
	*watch.Board
	s *story.Story

	mu     sync.Mutex
	queued map[string][]string // queued notifications, by watcher
}

func newWorld(s *story.Story, ids ...string) *world {
	w := &world{s: s, queued: map[string][]string{}}
	w.Board = watch.New(w.tell)
	for _, id := range ids {
		w.Spawned(id)
		w.Handled(id, &actor.Started{})
	}
	return w
}

func (w *world) tell(watcher, who string) {
	w.s.Note(watcher, "has a notification for %s in its mailbox", who)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queued[watcher] = append(w.queued[watcher], who)
}

// watch calls Watch and fails the test on an error.
func (w *world) watch(watcher, who string) {
	err := w.Watch(watcher, who)
	w.s.Need(w.s.Did(fmt.Sprintf("Watch(%s, %s)", watcher, who), err), story.Failure{
		Happened: "Watch rejected a watcher that is still running.", Lesson: "Reject a watcher only if it has stopped.", Read: "watchers",
	})
}

// end reports that an actor has handled Stopping and Stopped.
func (w *world) end(id string) {
	w.Handled(id, &actor.Stopping{})
	w.s.Note(id, "has handled Stopping")
	w.Handled(id, &actor.Stopped{})
	w.s.Note(id, "has handled Stopped")
}

// receive drains the watcher's mailbox and returns the notifications that Wants accepts.
func (w *world) receive(watcher string) string {
	w.mu.Lock()
	news := w.queued[watcher]
	w.queued[watcher] = nil
	w.mu.Unlock()
	heard := slices.DeleteFunc(news, func(who string) bool { return !w.Wants(watcher, who) })
	w.s.Note(watcher, "receives Terminated for %v", heard)
	return strings.Join(heard, " ")
}

// expect fails the test with f unless the watcher now receives exactly the notifications
// in want.
func (w *world) expect(watcher, want string, f story.Failure) {
	if got := w.receive(watcher); got != want {
		f.Got, f.Want = fmt.Sprintf("%s is notified about [%s]", watcher, got), fmt.Sprintf("[%s]", want)
		w.s.Fatal(f)
	}
}
