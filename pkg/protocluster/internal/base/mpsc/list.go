package mpsc

import "sync"

// A List is a queue for infrequent items that takes little memory when empty. The zero
// value is an empty, open list.
type List[T any] struct {
	mu   sync.Mutex
	some *some[T] // nil while the list is empty and open
}

type some[T any] struct {
	items  []T
	closed bool
}

// Push appends v. It returns false if the list is closed.
func (l *List[T]) Push(v T) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.some == nil {
		l.some = new(some[T])
	}
	if l.some.closed {
		return false
	}
	l.some.items = append(l.some.items, v)
	return true
}

// Pop removes and returns the first item, if there is one.
func (l *List[T]) Pop() (v T, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.some
	if s == nil || len(s.items) == 0 {
		return v, false
	}
	v, s.items[0] = s.items[0], v
	s.items = s.items[1:]
	if len(s.items) == 0 && !s.closed {
		l.some = nil
	}
	return v, true
}

// Take removes and returns all items.
func (l *List[T]) Take() []T { return l.take(false) }

// Close makes the list reject further items, and returns the remaining ones.
func (l *List[T]) Close() []T { return l.take(true) }

func (l *List[T]) take(closed bool) []T {
	l.mu.Lock()
	defer l.mu.Unlock()
	var items []T
	if s := l.some; s != nil {
		items, closed = s.items, closed || s.closed
	}
	l.some = nil
	if closed {
		l.some = &some[T]{closed: true}
	}
	return items
}
