// Package once is the exercise Exactly once.
package once

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// Pause is how long a Client backs off after an attempt that gets no reply.
const Pause = 20 * time.Millisecond

// Request is a message that may be delivered late or more than once.
type Request struct {
	Client  string // the name of the sending client
	Number  uint64 // the client's sequence number for this request, starting at 1
	Oldest  uint64 // the lowest number that the client was waiting for when it created this request
	Message any
}

// Client numbers requests and retries each one until it gets a reply. It is safe for
// concurrent use.
type Client struct {
	name string
	send func(ctx context.Context, r Request) (any, error)

	mu      sync.Mutex
	last    uint64              // guarded by mu
	waiting map[uint64]struct{} // the numbers of pending requests; guarded by mu
}

// NewClient returns a Client with the given name, which must be unique.
//
// The send function makes one attempt, and returns when it gets a reply, when the attempt
// times out, or when ctx is done. An error means only that no reply arrived. The request
// may still have been executed.
func NewClient(name string, send func(ctx context.Context, r Request) (any, error)) *Client {
	return &Client{name: name, send: send, waiting: map[uint64]struct{}{}}
}

// begin creates a request with the next number and marks it as pending.
func (c *Client) begin(message any) Request {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last++
	c.waiting[c.last] = struct{}{}
	oldest := c.last
	for number := range c.waiting {
		oldest = min(oldest, number)
	}
	return Request{Client: c.name, Number: c.last, Oldest: oldest, Message: message}
}

// end marks r as no longer pending.
func (c *Client) end(r Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.waiting, r.Number)
}

// Do retries until it gets a reply or ctx is done.
func (c *Client) Do(ctx context.Context, message any) (reply any, err error) {
	r := c.begin(message)
	defer c.end(r)
	for err = errors.New("not tried"); err != nil; {
		if reply, err = c.send(ctx, r); err != nil {
			select {
			case <-ctx.Done():
				return nil, fmt.Errorf("%w; last attempt: %w", ctx.Err(), err)
			case <-time.After(Pause):
			}
		}
	}
	return reply, nil
}

// ErrOver reports that a request has expired, because its client is no longer waiting for
// it.
var ErrOver = errors.New("once: request expired")

// Window stores a function for each request that returns its reply.
type Window struct {
	clients map[string]map[uint64]func() any
}

// over is the reserved key for a client's watermark. Requests below the watermark have
// expired.
const over = 0

// NewWindow returns an empty Window.
func NewWindow() *Window { return &Window{map[string]map[uint64]func() any{}} }

// Handle creates the request's function if it doesn't exist yet.
func (w *Window) Handle(r Request, execute func(message any) any) (any, error) {
	answers, known := w.clients[r.Client]
	if !known {
		answers = map[uint64]func() any{over: func() any { return r.Oldest }}
		w.clients[r.Client] = answers
	}
	line := answers[over]().(uint64)
	if r.Oldest > line {
		line = r.Oldest
		answers[over] = func() any { return line }
		for number := range answers {
			if number != over && number < line {
				delete(answers, number)
			}
		}
	}
	if r.Number < line {
		return nil, ErrOver
	}
	if answers[r.Number] == nil {
		answers[r.Number] = sync.OnceValue(func() any { return execute(r.Message) })
	}
	return answers[r.Number](), nil
}
