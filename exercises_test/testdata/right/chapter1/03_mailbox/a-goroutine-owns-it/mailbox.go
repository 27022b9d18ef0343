// Package mailbox is the exercise Mailbox: the queue that makes an actor handle one message at a
// time.
package mailbox

import (
	"errors"
)

// Errors returned by Post when it rejects a message.
var (
	ErrClosed = errors.New("mailbox: closed")
	ErrFull   = errors.New("mailbox: full")
)

// Mailbox is a bounded queue of messages for one actor. Post and Close may be called from
// any goroutine, including from the handler.
type Mailbox struct {
	posts   chan post     // received by the goroutine that owns the queue
	handled chan any      // sent by that goroutine
	close   chan struct{} // received by that goroutine
	ended   chan struct{} // closed when that goroutine exits
}

// post is a message, together with a channel for the result of posting it.
type post struct {
	message any
	result  chan error
}

// New returns a mailbox that can queue up to limit messages. The limit must be at least
// 1.
func New(limit int) *Mailbox {
	m := &Mailbox{posts: make(chan post), handled: make(chan any), close: make(chan struct{}), ended: make(chan struct{})}
	go m.own(limit)
	return m
}

// Post queues message without blocking. An accepted message is handled exactly once,
// after every message that the same sender posted earlier.
//
// Post returns ErrClosed after Close, and otherwise ErrFull if the queue is at its limit.
// A rejected message is never handled.
func (m *Mailbox) Post(message any) error {
	p := post{message, make(chan error, 1)}
	select {
	case m.posts <- p:
		return <-p.result
	case <-m.ended:
		return ErrClosed
	}
}

// Run calls handle for each message, one at a time, and blocks while the mailbox is
// empty. It returns once the mailbox is closed and every accepted message has been
// handled. Run must be called only once.
func (m *Mailbox) Run(handle func(message any)) {
	for message := range m.handled {
		handle(message)
	}
}

// Close stops the mailbox from accepting messages. It does not block, and it is safe to
// call more than once.
func (m *Mailbox) Close() {
	select {
	case m.close <- struct{}{}:
	case <-m.ended:
	}
}

// own is the only goroutine that accesses the queue. It exits when the mailbox is closed
// and the queue is empty.
func (m *Mailbox) own(limit int) {
	defer close(m.ended)
	defer close(m.handled)
	var waiting []any
	for closed := false; !closed || len(waiting) > 0; {
		var next chan any // nil while the queue is empty, which disables the send case
		var first any
		if len(waiting) > 0 {
			next, first = m.handled, waiting[0]
		}
		select {
		case next <- first:
			waiting = waiting[1:]
		case <-m.close:
			closed = true
		case p := <-m.posts:
			switch {
			case closed:
				p.result <- ErrClosed
			case len(waiting) >= limit:
				p.result <- ErrFull
			default:
				waiting = append(waiting, p.message)
				p.result <- nil
			}
		}
	}
}
