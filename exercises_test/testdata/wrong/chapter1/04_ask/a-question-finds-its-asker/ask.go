// Package ask is the exercise Ask: request-response messaging with a timeout.
package ask

import (
	"context"
	"sync"
)

// Request is the message that Ask posts to an actor. It carries the caller's message and
// a way to reply. Only Ask creates Requests.
type Request struct {
	Message any
}

var (
	mu    sync.Mutex
	waits = map[any]chan any{} // waiting callers, keyed by message; guarded by mu
)

// Reply sends reply to the caller without blocking. Only the first reply is delivered.
// Later replies are dropped, as is a reply to a caller that has stopped waiting.
func (r *Request) Reply(reply any) {
	mu.Lock()
	defer mu.Unlock()
	select {
	case waits[r.Message] <- reply:
	default: // an earlier reply is already buffered
	}
}

// Ask posts a *Request containing message and returns the reply. If post fails, Ask
// returns its error. If ctx is done before the reply arrives, Ask returns ctx.Err(). If
// ctx is already done, Ask posts nothing.
func Ask(ctx context.Context, post func(message any) error, message any) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	answer := make(chan any, 1)
	mu.Lock()
	waits[message] = answer
	mu.Unlock()
	if err := post(&Request{Message: message}); err != nil {
		return nil, err
	}
	select {
	case reply := <-answer:
		return reply, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
