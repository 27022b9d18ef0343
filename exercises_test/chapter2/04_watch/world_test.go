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
	w.s.Note("", "Watch(%s, %s)", watcher, who)
	w.s.Need(w.Watch(watcher, who), story.Failure{
		Happened: "Watch rejected a watcher that is still running.", Lesson: "Reject a watcher only if it has stopped.", Read: "watchers",
	})
}

func (w *world) unwatch(watcher, who string) {
	w.s.Note("", "Unwatch(%s, %s)", watcher, who)
	w.Unwatch(watcher, who)
}

// respawn reports that a new actor has taken the name of a stopped one.
func (w *world) respawn(id string) {
	w.s.Note(id, "is spawned again")
	w.Spawned(id)
}

// handled reports that an actor has handled each of the lifecycle messages.
func (w *world) handled(id string, messages ...any) {
	for _, m := range messages {
		w.s.Note(id, "has handled %s", strings.TrimPrefix(fmt.Sprintf("%T", m), "*actor."))
		w.Handled(id, m)
	}
}

// end reports that an actor has handled Stopping and Stopped.
func (w *world) end(id string) { w.handled(id, &actor.Stopping{}, &actor.Stopped{}) }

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
// in want. The symptom of f's misconception is a notification if want is empty, and
// otherwise the lack of one.
func (w *world) expect(watcher, want string, f story.Failure) {
	if got := w.receive(watcher); got != want {
		f.Got, f.Want = fmt.Sprintf("%s is notified about [%s]", watcher, got), fmt.Sprintf("[%s]", want)
		if f = f.If(want == "" || got == ""); want != "" && got != "" && strings.Count(got, want) > 1 {
			f.Misconception, f.Read = "told-twice", "one-notification-per-stop"
			f.Lesson = "A watcher that starts a replacement for each notification would now have two."
		}
		w.s.Fatal(f)
	}
}
