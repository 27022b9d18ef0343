package remoteask_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	remoteask "github.com/protocluster/workshop/chapters/chapter3/04_remoteask"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// patience is how long whoever asks waits.
const patience = time.Second

// world is a table, and what left by it.
type world struct {
	*remoteask.Table
	t *testing.T
	s *story.Story

	mu   sync.Mutex
	sent map[any]uint64 // numbers by message
	fail error          // of send
}

func newWorld(t *testing.T, s *story.Story) *world {
	w := &world{t: t, s: s, sent: map[any]uint64{}}
	w.Table = remoteask.New(w.send)
	return w
}

func (w *world) send(number uint64, message any) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.fail != nil {
		w.s.Note("table", "%v cannot be sent", message)
		return w.fail
	}
	w.sent[message] = number
	w.s.Note("table", "%v leaves", message)
	return nil
}

func (w *world) number(message any) (number uint64, sent bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	number, sent = w.sent[message]
	return number, sent
}

// answer holds the results of Ask.
type answer struct {
	reply any
	err   error
}

func (a answer) String() string { return fmt.Sprintf("%v, %v", a.reply, a.err) }

// asks has somebody ask, and wants the question to leave. In a bubble only.
func (w *world) asks(who, message string) <-chan answer {
	answered := w.begins(who, message)
	testkit.Advance(time.Microsecond)
	if _, sent := w.number(message); sent {
		return answered
	}
	select {
	case a := <-answered:
		w.s.Need(a.err, story.Failure{Happened: "Somebody asked, and nothing was sent.", Lesson: "His time is not over.", Read: "the-way-there"})
	default:
	}
	w.s.Fatal(story.Failure{Happened: "Somebody asked, and nothing was sent.", Lesson: "The question goes out by send.", Read: "the-way-there"})
	return nil
}

// begins has somebody ask.
func (w *world) begins(who, message string) <-chan answer {
	w.s.Note(who, "asks %s", message)
	answered := make(chan answer, 1)
	go func() {
		ctx, cancel := context.WithTimeout(w.t.Context(), patience)
		defer cancel()
		reply, err := w.Ask(ctx, message)
		answered <- answer{reply, err}
	}()
	return answered
}

// hears returns what somebody has by now; ok is false if he still waits.
func (w *world) hears(who string, answered <-chan answer) (a answer, ok bool) {
	testkit.Advance(time.Microsecond)
	select {
	case a := <-answered:
		w.s.Note(who, "gets %v", a)
		return a, true
	default:
		return answer{}, false
	}
}

// replies has the other node answer a question.
func (w *world) replies(message, reply string) {
	number, _ := w.number(message)
	w.s.Note("node", "answers %s: %s", message, reply)
	w.Reply(number, reply)
}
