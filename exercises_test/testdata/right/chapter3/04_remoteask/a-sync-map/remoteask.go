// Package remoteask is the exercise Remote ask.
package remoteask

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Table stores a channel for each request number.
type Table struct {
	send    func(number uint64, message any) error
	last    atomic.Uint64
	waiting sync.Map // the values are chan func() (any, error)
}

// New returns a Table that sends requests by calling send.
func New(send func(number uint64, message any) error) *Table { return &Table{send: send} }

// Ask receives its results in the form of a function.
func (t *Table) Ask(ctx context.Context, message any) (any, error) {
	select {
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", actor.ErrNotDelivered, ctx.Err())
	default:
	}
	number, outcome := t.last.Add(1), make(chan func() (any, error), 1)
	t.waiting.Store(number, outcome)
	defer t.waiting.Delete(number)
	if err := t.send(number, message); err != nil {
		return nil, fmt.Errorf("%w: %w", actor.ErrNotDelivered, err)
	}
	select {
	case f := <-outcome:
		return f()
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ctx.Err(), actor.ErrUnknownOutcome)
	}
}

func (t *Table) tell(number any, f func() (any, error)) {
	if found, ok := t.waiting.LoadAndDelete(number); ok {
		found.(chan func() (any, error)) <- f
	}
}

// Reply completes one request.
func (t *Table) Reply(number uint64, reply any) {
	t.tell(number, func() (any, error) { return reply, nil })
}

// Lost fails all pending requests.
func (t *Table) Lost(reason error) {
	t.waiting.Range(func(number, _ any) bool {
		t.tell(number, func() (any, error) { return nil, fmt.Errorf("%w: %w", actor.ErrUnknownOutcome, reason) })
		return true
	})
}

// Waiting counts the map's entries.
func (t *Table) Waiting() (count int) {
	t.waiting.Range(func(any, any) bool { count++; return true })
	return count
}
