// Package once is the exercise Exactly once.
package once

import (
	"context"
	"errors"
	"sort"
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

// Do retries recursively.
func (c *Client) Do(ctx context.Context, message any) (any, error) {
	r := c.begin(message)
	defer c.end(r)
	return c.again(ctx, r)
}

func (c *Client) again(ctx context.Context, r Request) (any, error) {
	reply, err := c.send(ctx, r)
	if err == nil {
		return reply, nil
	}
	pause, cancel := context.WithTimeout(ctx, Pause)
	defer cancel()
	<-pause.Done()
	if ctx.Err() != nil {
		return nil, errors.Join(ctx.Err(), err)
	}
	return c.again(ctx, r)
}

// ErrOver reports that a request has expired, because its client is no longer waiting for
// it.
var ErrOver = errors.New("once: request expired")

type entry struct {
	number uint64
	reply  any
}

// Window keeps a sorted list of replies for each client.
type Window struct{ lists map[string]*list }

type list struct {
	entries []entry
	below   uint64 // requests with lower numbers have expired
}

// NewWindow returns an empty Window.
func NewWindow() *Window { return &Window{lists: make(map[string]*list)} }

// Handle searches the client's list for the request.
func (w *Window) Handle(r Request, execute func(message any) any) (any, error) {
	if w.lists[r.Client] == nil {
		w.lists[r.Client] = new(list)
	}
	l := w.lists[r.Client]
	if r.Oldest > l.below {
		l.below = r.Oldest
		l.entries = append([]entry(nil), l.entries[l.find(r.Oldest):]...)
	}
	if r.Number < l.below {
		return nil, ErrOver
	}
	i := l.find(r.Number)
	if i < len(l.entries) && l.entries[i].number == r.Number {
		return l.entries[i].reply, nil
	}
	e := entry{r.Number, execute(r.Message)}
	l.entries = append(l.entries[:i], append([]entry{e}, l.entries[i:]...)...)
	return e.reply, nil
}

func (l *list) find(number uint64) int {
	return sort.Search(len(l.entries), func(i int) bool { return l.entries[i].number >= number })
}
