// Package remoteask is the exercise Remote ask: request-response over a network, where a request
// that gets no reply has an unknown outcome.
package remoteask

import (
	"context"

	"github.com/protocluster/workshop/chapters/todo"
)

// Table tracks the requests that are waiting for a reply from another node. It is safe
// for concurrent use.
type Table struct {
	send func(number uint64, message any) error
	// Add your fields here.
}

// New returns a Table that sends requests by calling send. The send function does not
// block, and an error from it means that the request was not sent. The reply is later
// passed to Reply with the same number, possibly before send returns.
func New(send func(number uint64, message any) error) *Table {
	// Add your code here.
	return &Table{send: send}
}

// Ask sends message with a number that has never been used before, and returns the reply.
//
// If the request is not sent, because send fails or ctx is already done, the error wraps
// [actor.ErrNotDelivered] and the cause. If it is sent, but ctx is done or the node is
// lost before the reply arrives, the error wraps [actor.ErrUnknownOutcome] and the cause.
func (t *Table) Ask(ctx context.Context, message any) (any, error) {
	return nil, todo.Error("3.4")
}

// Reply delivers reply to the request with the given number, without blocking. If that
// request is no longer waiting, the reply is dropped.
func (t *Table) Reply(number uint64, reply any) {
	// Add your code here.
}

// Lost fails every pending request with [actor.ErrUnknownOutcome] and reason, because no
// reply will arrive. It does not affect later requests.
func (t *Table) Lost(reason error) {
	// Add your code here.
}

// Waiting returns the number of pending requests.
func (t *Table) Waiting() int {
	// Add your code here.
	return 0
}
