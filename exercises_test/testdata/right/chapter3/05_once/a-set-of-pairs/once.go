// Package once is the exercise Exactly once.
package once

import (
	"context"
	"errors"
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

// Do retries until it gets a reply.
func (c *Client) Do(ctx context.Context, message any) (any, error) {
	request := c.begin(message)
	defer c.end(request)
	ticker := time.NewTimer(0)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-ticker.C:
		}
		if reply, err := c.send(ctx, request); err == nil {
			return reply, nil
		}
		ticker.Reset(Pause)
	}
}

// ErrOver reports that a request has expired, because its client is no longer waiting for
// it.
var ErrOver = errors.New("once: request expired")

type pair struct {
	client string
	number uint64
}

// Window stores replies by client and number.
type Window struct {
	answers map[pair]any
	oldest  map[string]uint64
}

// NewWindow returns an empty Window.
func NewWindow() *Window { return &Window{make(map[pair]any), make(map[string]uint64)} }

// Handle executes a request that is neither cached nor expired.
func (w *Window) Handle(r Request, execute func(message any) any) (any, error) {
	for old := w.oldest[r.Client]; old < r.Oldest; old++ {
		delete(w.answers, pair{r.Client, old})
		w.oldest[r.Client] = old + 1
	}
	if r.Number < w.oldest[r.Client] {
		return nil, ErrOver
	}
	p := pair{r.Client, r.Number}
	if _, done := w.answers[p]; !done {
		w.answers[p] = execute(r.Message)
	}
	return w.answers[p], nil
}
