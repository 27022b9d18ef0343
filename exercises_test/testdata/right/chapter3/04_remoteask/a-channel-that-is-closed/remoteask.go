// Package remoteask is the exercise Remote ask.
package remoteask

import (
	"context"
	"errors"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Table stores a call for each pending request.
type Table struct {
	send  func(number uint64, message any) error
	lock  sync.Mutex
	next  uint64
	calls map[uint64]*call
}

type call struct {
	over  chan struct{} // closed when the call has a result
	reply any
	err   error
}

// New returns a Table that sends requests by calling send.
func New(send func(number uint64, message any) error) *Table {
	return &Table{send: send, calls: make(map[uint64]*call)}
}

// end sets the result of a call, unless it already has one.
func (t *Table) end(number uint64, reply any, err error) {
	t.lock.Lock()
	defer t.lock.Unlock()
	if c, ok := t.calls[number]; ok {
		c.reply, c.err = reply, err
		delete(t.calls, number)
		close(c.over)
	}
}

// Ask waits until its call has a result.
func (t *Table) Ask(ctx context.Context, message any) (any, error) {
	if ctx.Err() != nil {
		return nil, errors.Join(actor.ErrNotDelivered, ctx.Err())
	}
	c := &call{over: make(chan struct{})}
	t.lock.Lock()
	number := t.next
	t.next++
	t.calls[number] = c
	t.lock.Unlock()
	if err := t.send(number, message); err != nil {
		t.end(number, nil, errors.Join(actor.ErrNotDelivered, err))
	}
	select {
	case <-c.over:
	case <-ctx.Done():
		t.end(number, nil, errors.Join(actor.ErrUnknownOutcome, ctx.Err()))
		<-c.over
	}
	return c.reply, c.err
}

// Reply completes one call.
func (t *Table) Reply(number uint64, reply any) { t.end(number, reply, nil) }

// Lost fails all pending calls.
func (t *Table) Lost(reason error) {
	t.lock.Lock()
	var all []uint64
	for number := range t.calls {
		all = append(all, number)
	}
	t.lock.Unlock()
	for _, number := range all {
		t.end(number, nil, errors.Join(actor.ErrUnknownOutcome, reason))
	}
}

// Waiting returns the number of pending calls.
func (t *Table) Waiting() int {
	t.lock.Lock()
	defer t.lock.Unlock()
	return len(t.calls)
}
