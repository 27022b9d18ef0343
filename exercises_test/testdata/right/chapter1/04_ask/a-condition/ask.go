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
	mu      sync.Mutex
	changed *sync.Cond // uses mu
	ended   bool       // guarded by mu
	reply   any        // guarded by mu
	err     error      // guarded by mu
}

// Reply sends reply to the caller without blocking. Only the first reply is delivered.
// Later replies are dropped, as is a reply to a caller that has stopped waiting.
func (r *Request) Reply(reply any) {
	r.end(reply, nil)
}

// Ask posts a *Request containing message and returns the reply. If post fails, Ask
// returns its error. If ctx is done before the reply arrives, Ask returns ctx.Err(). If
// ctx is already done, Ask posts nothing.
func Ask(ctx context.Context, post func(message any) error, message any) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	r := &Request{Message: message}
	r.changed = sync.NewCond(&r.mu)
	if err := post(r); err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { r.end(nil, ctx.Err()) })
	defer stop()
	r.mu.Lock()
	defer r.mu.Unlock()
	for !r.ended {
		r.changed.Wait()
	}
	return r.reply, r.err
}

// end completes the request. Only the first call has any effect.
func (r *Request) end(reply any, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended {
		r.ended, r.reply, r.err = true, reply, err
		r.changed.Broadcast()
	}
}
