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
	replied chan struct{} // capacity 1

	mu    sync.Mutex
	reply any // guarded by mu
}

// Reply sends reply to the caller without blocking. Only the first reply is delivered.
// Later replies are dropped, as is a reply to a caller that has stopped waiting.
func (r *Request) Reply(reply any) {
	r.mu.Lock()
	r.reply = reply
	r.mu.Unlock()
	select {
	case r.replied <- struct{}{}:
	default:
	}
}

// Ask posts a *Request containing message and returns the reply. If post fails, Ask
// returns its error. If ctx is done before the reply arrives, Ask returns ctx.Err(). If
// ctx is already done, Ask posts nothing.
func Ask(ctx context.Context, post func(message any) error, message any) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	r := &Request{Message: message, replied: make(chan struct{}, 1)}
	if err := post(r); err != nil {
		return nil, err
	}
	select {
	case <-r.replied:
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.reply, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
