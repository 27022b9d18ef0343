// Package once is the exercise Exactly once: combining retries with deduplication, so that a request
// takes effect exactly once.
package once

import (
	"context"
	"errors"
	"fmt"
	"maps"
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

// Do sends message and returns the reply. It retries until a reply arrives, waiting for
// [Pause] after each failed attempt. If ctx is done first, the error matches ctx.Err().
func (c *Client) Do(ctx context.Context, message any) (any, error) {
	r := c.begin(message)
	defer c.end(r)
	for {
		reply, err := c.send(ctx, r)
		if err == nil {
			return reply, nil
		}
		select {
		case <-time.After(Pause):
		case <-ctx.Done():
			return nil, fmt.Errorf("once: no reply to request %d: %w", r.Number, ctx.Err())
		}
	}
}

// ErrOver reports that a request has expired, because its client is no longer waiting for
// it.
var ErrOver = errors.New("once: request expired")

// Window deduplicates an actor's requests by caching their replies. Only the actor uses
// it, so it does not need to be safe for concurrent use.
type Window struct {
	clients map[string]*clientState
}

// clientState is the deduplication state of one client.
type clientState struct {
	oldest  uint64         // requests with lower numbers have expired
	replies map[uint64]any // keyed by request number
}

// NewWindow returns an empty Window.
func NewWindow() *Window {
	return &Window{clients: map[string]*clientState{}}
}

// Handle returns the reply to r. It calls execute for the first copy of a request, and
// returns the cached reply for any duplicate.
//
// Handle discards the client's replies to requests numbered below r.Oldest. If such a
// request arrives later, Handle returns [ErrOver] without executing it.
func (w *Window) Handle(r Request, execute func(message any) any) (any, error) {
	client := w.clients[r.Client]
	if client == nil {
		client = &clientState{replies: map[uint64]any{}}
		w.clients[r.Client] = client
	}
	client.oldest = max(client.oldest, r.Oldest)
	maps.DeleteFunc(client.replies, func(number uint64, _ any) bool { return number < client.oldest })
	if r.Number < client.oldest {
		return nil, ErrOver
	}
	reply, known := client.replies[r.Number]
	if !known {
		reply = execute(r.Message)
		client.replies[r.Number] = reply
	}
	return reply, nil
}
