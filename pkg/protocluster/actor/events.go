package actor

import (
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor/internal/dispatch"
)

// A DeadLetter is the event published for a message that could not be delivered. To
// prevent infinite loops, messages that a subscriber sends while handling a DeadLetter do
// not produce dead letters.
type DeadLetter struct {
	To      *PID
	Message any
	Sender  *PID
	Reason  error
}

// An EventStream delivers events to subscribers. It is safe for concurrent use, and the
// zero value is ready to use.
type EventStream struct {
	mu       sync.Mutex
	handlers []*func(event any) // copied on write, so that Publish need not copy
	letters  []uintptr          // goroutines that are publishing a dead letter
}

// Subscribe registers handler to be called with every future event. The handler runs on
// the publisher's goroutine, so it must return quickly and must not block. A call that is
// already in progress may finish after unsubscribe returns.
func (s *EventStream) Subscribe(handler func(event any)) (unsubscribe func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handlers = append(slices.Clip(s.handlers), &handler)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.handlers = slices.DeleteFunc(slices.Clone(s.handlers), func(h *func(any)) bool { return h == &handler })
	}
}

// Publish calls each subscriber's handler with event, in the order of subscription.
func (s *EventStream) Publish(event any) {
	if _, lost := event.(*DeadLetter); lost {
		me := dispatch.Self()
		if !s.beginDeadLetter(me) {
			return
		}
		defer s.endDeadLetter(me)
	}
	s.mu.Lock()
	handlers := s.handlers
	s.mu.Unlock()
	for _, h := range handlers {
		(*h)(event)
	}
}

// beginDeadLetter records that a goroutine is publishing a dead letter. It returns false if
// the goroutine is already publishing one.
func (s *EventStream) beginDeadLetter(me uintptr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.letters, me) {
		return false
	}
	s.letters = append(s.letters, me)
	return true
}

func (s *EventStream) endDeadLetter(me uintptr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.letters = slices.DeleteFunc(s.letters, func(other uintptr) bool { return other == me })
}
