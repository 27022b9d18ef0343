// Package remoteask is the exercise Remote ask: request-response over a network, where a request
// that gets no reply has an unknown outcome.
package remoteask

import (
	"context"
	"fmt"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Table tracks the requests that are waiting for a reply from another node. It is safe
// for concurrent use.
type Table struct {
	send func(number uint64, message any) error

	mu      sync.Mutex
	last    uint64                 // the most recent request number; guarded by mu
	waiting map[uint64]chan result // guarded by mu
}

// result is the outcome of a request. Its channel is buffered, so sending it never blocks.
type result struct {
	reply any
	err   error
}

// New returns a Table that sends requests by calling send. The send function does not
// block, and an error from it means that the request was not sent. The reply is later
// passed to Reply with the same number, possibly before send returns.
func New(send func(number uint64, message any) error) *Table {
	return &Table{send: send, waiting: map[uint64]chan result{}}
}

// Ask sends message with a number that has never been used before, and returns the reply.
//
// If the request is not sent, because send fails or ctx is already done, the error wraps
// [actor.ErrNotDelivered] and the cause. If it is sent, but ctx is done or the node is
// lost before the reply arrives, the error wraps [actor.ErrUnknownOutcome] and the cause.
func (t *Table) Ask(ctx context.Context, message any) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", actor.ErrNotDelivered, err)
	}
	number, done := t.add()
	defer t.take(number)
	if err := t.send(number, message); err != nil {
		return nil, fmt.Errorf("%w: %w", actor.ErrNotDelivered, err)
	}
	select {
	case r := <-done:
		return r.reply, r.err
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", actor.ErrUnknownOutcome, ctx.Err())
	}
}

// Reply delivers reply to the request with the given number, without blocking. If that
// request is no longer waiting, the reply is dropped.
func (t *Table) Reply(number uint64, reply any) {
	if done := t.take(number); done != nil {
		done <- result{reply: reply}
	}
}

// Lost fails every pending request with [actor.ErrUnknownOutcome] and reason, because no
// reply will arrive. It does not affect later requests.
func (t *Table) Lost(reason error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for number, done := range t.waiting {
		delete(t.waiting, number)
		done <- result{err: fmt.Errorf("%w: %w", actor.ErrUnknownOutcome, reason)}
	}
}

// Waiting returns the number of pending requests.
func (t *Table) Waiting() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.waiting)
}

// add creates a request with the next number, and returns the channel for its result.
func (t *Table) add() (number uint64, done chan result) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last++
	done = make(chan result, 1)
	t.waiting[t.last] = done
	return t.last, done
}

// take removes the request with the given number and returns its channel, or nil if there
// is none.
func (t *Table) take(number uint64) chan result {
	t.mu.Lock()
	defer t.mu.Unlock()
	done := t.waiting[number]
	delete(t.waiting, number)
	return done
}
