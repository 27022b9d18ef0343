// Package mailbox implements a multi-producer, single-consumer queue. It is a
// mutex-protected slice that the consumer swaps out whole, taking the lock once per
// batch.
package mailbox

import "sync"

// Mailbox is a message queue. Put and Close may be called concurrently.
type Mailbox[T any] struct {
	limit int

	mu     sync.Mutex
	queue  []T
	waits  bool // the consumer is waiting on filled
	full   int  // number of producers waiting on room
	closed bool
	filled sync.Cond
	room   sync.Cond
}

// New returns a mailbox that holds at most limit messages. Zero means no limit.
func New[T any](limit int) *Mailbox[T] {
	m := &Mailbox[T]{limit: limit}
	m.filled.L, m.room.L = &m.mu, &m.mu
	return m
}

// Put adds a message, blocking while the mailbox is full. It does not block after Close.
func (m *Mailbox[T]) Put(message T) {
	m.mu.Lock()
	for m.limit > 0 && len(m.queue) >= m.limit && !m.closed {
		m.full++
		m.room.Wait()
	}
	m.queue = append(m.queue, message)
	waits := m.waits
	m.waits = false
	m.mu.Unlock()
	if waits {
		m.filled.Signal()
	}
}

// Swap waits for messages and returns all of them, taking empty as the new queue. An
// empty result means that the mailbox is closed.
func (m *Mailbox[T]) Swap(empty []T) []T {
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(m.queue) == 0 && !m.closed {
		m.waits = true
		m.filled.Wait()
	}
	run := m.queue
	m.queue = empty
	if m.full > 0 {
		m.full = 0
		m.room.Broadcast()
	}
	return run
}

// Close closes the mailbox. Swap still returns any remaining messages.
func (m *Mailbox[T]) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	m.filled.Signal()
	m.room.Broadcast()
}
