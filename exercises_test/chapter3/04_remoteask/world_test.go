package remoteask_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	remoteask "github.com/protocluster/workshop/chapters/chapter3/04_remoteask"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// timeout is the timeout of each request.
const timeout = time.Second

// world is a Table that records the requests it sends.
type world struct {
	*remoteask.Table
	t *testing.T
	s *story.Story

	mu   sync.Mutex
	sent map[any]uint64 // request numbers, keyed by message
	fail error          // the error for send to return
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
	w.s.NoteTo("table", "node", "sends %v", message)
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

// startAsk starts a request and fails the test unless it is sent. It must be called in a
// bubble.
func (w *world) startAsk(who, message string) <-chan answer {
	answered := w.goAsk(who, message)
	story.Advance(time.Microsecond)
	if _, sent := w.number(message); sent {
		return answered
	}
	select {
	case a := <-answered:
		w.s.Need(a.err, story.Failure{Happened: "Ask was called, but nothing was sent.", Lesson: "ctx is not done, so Ask must send the request.", Read: "requests-that-were-not-sent"})
	default:
	}
	w.s.Fatal(story.Failure{Happened: "Ask was called, but nothing was sent.", Lesson: "Ask must pass the request to send.", Read: "requests-that-were-not-sent"})
	return nil
}

// goAsk calls Ask in a new goroutine.
func (w *world) goAsk(who, message string) <-chan answer {
	w.s.NoteTo(who, "table", "asks %s", message)
	answered := make(chan answer, 1)
	go func() {
		ctx, cancel := context.WithTimeout(w.t.Context(), timeout)
		defer cancel()
		reply, err := w.Ask(ctx, message)
		answered <- answer{reply, err}
	}()
	return answered
}

// poll returns the results of Ask, or false if it is still waiting.
func (w *world) poll(who string, answered <-chan answer) (a answer, ok bool) {
	story.Advance(time.Microsecond)
	select {
	case a := <-answered:
		w.s.Note(who, "receives %v", a)
		return a, true
	default:
		return answer{}, false
	}
}

// deliver delivers the remote node's reply to a request.
func (w *world) deliver(message, reply string) {
	number, _ := w.number(message)
	w.s.NoteTo("node", "table", "replies to %s: %s", message, reply)
	w.Reply(number, reply)
}
