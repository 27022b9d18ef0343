// Package watchable provides a value that many goroutines read and that they can wait on for
// changes.
package watchable

import (
	"context"
	"iter"
	"sync/atomic"
)

// A Value holds the latest value of type T. Create it with [New]. It is safe for
// concurrent use.
type Value[T any] struct {
	now atomic.Pointer[state[T]]
}

type state[T any] struct {
	value   T
	changed chan struct{} // closed when this state is replaced
}

// New returns a Value that holds value.
func New[T any](value T) *Value[T] {
	l := new(Value[T])
	l.Store(value)
	return l
}

// Load returns the value and a channel that is closed when it is replaced.
func (l *Value[T]) Load() (T, <-chan struct{}) {
	s := l.now.Load()
	return s.value, s.changed
}

// Store replaces the value and wakes the waiters.
func (l *Value[T]) Store(value T) {
	if old := l.now.Swap(&state[T]{value, make(chan struct{})}); old != nil {
		close(old.changed)
	}
}

// All yields the current value and then each replacement, until ctx is done or done is
// closed. It skips values that are replaced before the loop reaches them.
func (l *Value[T]) All(ctx context.Context, done <-chan struct{}) iter.Seq[T] {
	return func(yield func(T) bool) {
		for {
			value, changed := l.Load()
			if !yield(value) {
				return
			}
			select {
			case <-changed:
			case <-ctx.Done():
				return
			case <-done:
				return
			}
		}
	}
}
