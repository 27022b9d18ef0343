package admission

import (
	"container/list"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// pingEvery is the pause between two pings.
	pingEvery = 500 * time.Millisecond
	// rotationPeriod is how long it takes to let the whole wait queue try, while the store answers pings and no call succeeds.
	rotationPeriod = time.Minute
	// tryAnywayEvery is how often one call tries although the pings fail, because a store may fail only those.
	tryAnywayEvery = 10 * time.Second
)

// A CircuitBreaker watches a failing store on behalf of all the calls that must outlast the failure, so that they don't load it with
// retries. They queue up, and one of them at a time pings the store.
//
// An answer to a ping doesn't prove that a save would succeed: the store may be read-only or full. It therefore lets only the front of
// the wait queue try. Each call that then gets an answer lets two more try, which soon empties the wait queue. A call that fails goes to
// the back, so one that can never succeed blocks no other.
//
// Its methods are safe for concurrent use.
type CircuitBreaker struct {
	down atomic.Bool // the last ping failed, and calls are still waiting
	// duty holds the time of the last ping, except while a waiting call is making the next one.
	duty chan time.Time

	mu      sync.Mutex
	waiting list.List // of chan struct{}, which is closed when its call may try
	tried   time.Time // when a call last left or began the wait queue
}

func newCircuitBreaker() *CircuitBreaker {
	b := &CircuitBreaker{duty: make(chan time.Time, 1)}
	b.duty <- time.Time{}
	return b
}

// Down reports whether calls are waiting for a store that doesn't answer pings.
func (b *CircuitBreaker) Down() bool { return b.down.Load() }

// Await waits until the caller may retry. It may call ping, which reports whether the store has answered. It calls timeLeft
// to learn how long it may wait before it has to ask again, and returns false once that is zero.
func (b *CircuitBreaker) Await(ping func() bool, timeLeft func() time.Duration) bool {
	ready := make(chan struct{})
	defer b.leave(b.join(ready))

	for d := timeLeft(); d > 0; d = timeLeft() {
		select {
		case <-ready:
			return true
		case last := <-b.duty:
			b.duty <- b.watch(last, ready, ping, d)
		case <-time.After(d):
		}
	}
	return false
}

// watch makes the ping that follows the one at last, unless ready is closed first or it is not due within limit. It returns the time
// of the latest ping.
func (b *CircuitBreaker) watch(last time.Time, ready <-chan struct{}, ping func() bool, limit time.Duration) time.Time {
	due := time.Until(last.Add(pingEvery))
	select {
	case <-ready:
		return last
	case <-time.After(min(due, limit)):
	}
	if due > limit {
		return last
	}

	answered := ping()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.down.Store(!answered)
	if answered {
		b.admit(1 + b.waiting.Len()/int(rotationPeriod/pingEvery))
	} else if time.Since(b.tried) >= tryAnywayEvery {
		b.admit(1)
	}
	return time.Now()
}

// Answered records that the store has answered a call that had failed before.
func (b *CircuitBreaker) Answered() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.down.Store(false)
	b.admit(2)
}

// admit lets the first n calls try. The caller must hold b.mu.
func (b *CircuitBreaker) admit(n int) {
	for range min(n, b.waiting.Len()) {
		close(b.waiting.Remove(b.waiting.Front()).(chan struct{}))
	}
	b.tried = time.Now()
}

func (b *CircuitBreaker) join(ready chan struct{}) *list.Element {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiting.Len() == 0 {
		b.tried = time.Now()
	}
	return b.waiting.PushBack(ready)
}

func (b *CircuitBreaker) leave(e *list.Element) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting.Remove(e) // has no effect if the call was admitted
	if b.waiting.Len() == 0 {
		b.down.Store(false)
	}
}
