// Package mailbox is the exercise Mailbox: the queue that makes an actor handle one message at a
// time.
package mailbox

import (
	"errors"
	"sync/atomic"
)

// Errors returned by Post when it rejects a message.
var (
	ErrClosed = errors.New("mailbox: closed")
	ErrFull   = errors.New("mailbox: full")
)

// Mailbox is a bounded queue of messages for one actor. Post and Close may be called from
// any goroutine, including from the handler.
type Mailbox struct {
	state atomic.Pointer[state] // immutable; replaced on every update
	wake  chan struct{}         // capacity 1
	limit int
}

// state holds the queued messages, newest first, and whether the mailbox is closed.
type state struct {
	newest *entry
	count  int
	closed bool
}

type entry struct {
	message any
	older   *entry
}

// New returns a mailbox that can queue up to limit messages. The limit must be at least
// 1.
func New(limit int) *Mailbox {
	m := &Mailbox{wake: make(chan struct{}, 1), limit: limit}
	m.state.Store(&state{})
	return m
}

// Post queues message without blocking. An accepted message is handled exactly once,
// after every message that the same sender posted earlier.
//
// Post returns ErrClosed after Close, and otherwise ErrFull if the queue is at its limit.
// A rejected message is never handled.
func (m *Mailbox) Post(message any) error {
	for {
		old := m.state.Load()
		switch {
		case old.closed:
			return ErrClosed
		case old.count >= m.limit:
			return ErrFull
		case m.state.CompareAndSwap(old, &state{newest: &entry{message, old.newest}, count: old.count + 1}):
			m.tell()
			return nil
		}
	}
}

// Run calls handle for each message, one at a time, and blocks while the mailbox is
// empty. It returns once the mailbox is closed and every accepted message has been
// handled. Run must be called only once.
func (m *Mailbox) Run(handle func(message any)) {
	for {
		old := m.state.Load()
		switch {
		case old.count == 0 && old.closed:
			return
		case old.count == 0:
			<-m.wake
		case m.state.CompareAndSwap(old, &state{count: old.count, closed: old.closed}):
			messages := make([]any, old.count)
			for i, e := old.count-1, old.newest; e != nil; i, e = i-1, e.older {
				messages[i] = e.message
			}
			for _, message := range messages {
				m.release()
				handle(message)
			}
		}
	}
}

// Close stops the mailbox from accepting messages. It does not block, and it is safe to
// call more than once.
func (m *Mailbox) Close() {
	for {
		old := m.state.Load()
		if m.state.CompareAndSwap(old, &state{newest: old.newest, count: old.count, closed: true}) {
			m.tell()
			return
		}
	}
}

// release frees the slot of a message that is about to be handled.
func (m *Mailbox) release() {
	for {
		old := m.state.Load()
		if m.state.CompareAndSwap(old, &state{newest: old.newest, count: old.count - 1, closed: old.closed}) {
			return
		}
	}
}

// tell wakes Run if it is blocked.
func (m *Mailbox) tell() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}
