// Package remoteask is the exercise Remote ask.
package remoteask

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Table keeps its state in a channel. Each caller waits on a context whose cancellation
// cause carries the result.
type Table struct {
	send  func(number uint64, message any) error
	state chan map[uint64]context.CancelCauseFunc
	count chan uint64
}

type answer struct{ reply any }

func (answer) Error() string { return "a reply" }

// New returns a Table that sends requests by calling send.
func New(send func(number uint64, message any) error) *Table {
	t := &Table{send, make(chan map[uint64]context.CancelCauseFunc, 1), make(chan uint64, 1)}
	t.state <- map[uint64]context.CancelCauseFunc{}
	t.count <- 1
	return t
}

// Ask waits until its context is done.
func (t *Table) Ask(ctx context.Context, message any) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", actor.ErrNotDelivered, err)
	}
	wait, end := context.WithCancelCause(ctx)
	number := <-t.count
	t.count <- number + 1
	waiting := <-t.state
	waiting[number] = end
	t.state <- waiting
	defer t.end(number, nil)
	if err := t.send(number, message); err != nil {
		return nil, fmt.Errorf("%w: %w", actor.ErrNotDelivered, err)
	}
	<-wait.Done()
	why := context.Cause(wait)
	if a, ok := why.(answer); ok {
		return a.reply, nil
	}
	return nil, fmt.Errorf("%w: %w", actor.ErrUnknownOutcome, why)
}

func (t *Table) end(number uint64, why error) {
	waiting := <-t.state
	end := waiting[number]
	delete(waiting, number)
	t.state <- waiting
	if end != nil {
		end(why)
	}
}

// Reply completes one request.
func (t *Table) Reply(number uint64, reply any) { t.end(number, answer{reply}) }

// Lost fails all pending requests.
func (t *Table) Lost(reason error) {
	waiting := <-t.state
	t.state <- map[uint64]context.CancelCauseFunc{}
	for _, end := range waiting {
		end(reason)
	}
}

// Waiting returns the number of pending requests.
func (t *Table) Waiting() int {
	waiting := <-t.state
	defer func() { t.state <- waiting }()
	return len(waiting)
}
