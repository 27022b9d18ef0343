// Package mailbox is the exercise Mailbox: the queue that makes an actor handle one message at a
// time.
package mailbox

import (
	"errors"
	"sync"
)

// Errors returned by Post when it rejects a message.
var (
	ErrClosed = errors.New("mailbox: closed")
	ErrFull   = errors.New("mailbox: full")
)

// Mailbox is a bounded queue of messages for one actor. Post and Close may be called from
// any goroutine, including from the handler.
type Mailbox struct {
	mu      sync.Mutex
	closed  bool // guarded by mu
	waiting chan any
}

// New returns a mailbox that can queue up to limit messages. The limit must be at least
// 1.
func New(limit int) *Mailbox {
	return &Mailbox{waiting: make(chan any, limit)}
}

// Post queues message without blocking. An accepted message is handled exactly once,
// after every message that the same sender posted earlier.
//
// Post returns ErrClosed after Close, and otherwise ErrFull if the queue is at its limit.
// A rejected message is never handled.
func (m *Mailbox) Post(message any) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return ErrClosed
	}
	select {
	case m.waiting <- message:
		return nil
	default:
		return ErrFull
	}
}

// Run calls handle for each message, one at a time, and blocks while the mailbox is
// empty. It returns once the mailbox is closed and every accepted message has been
// handled. Run must be called only once.
func (m *Mailbox) Run(handle func(message any)) {
	for message := range m.waiting {
		handle(message)
	}
}

// Close stops the mailbox from accepting messages. It does not block, and it is safe to
// call more than once.
func (m *Mailbox) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.closed {
		m.closed = true
		close(m.waiting)
	}
}
