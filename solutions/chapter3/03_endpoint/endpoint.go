// Package endpoint is the exercise Endpoint: an ordered, reconnecting send queue for one remote
// node.
package endpoint

import (
	"context"
	"errors"
	"sync"
	"time"
)

// Connection delivers messages to another node in order, until it breaks.
type Connection interface {
	// Send sends a message. An error means that the connection is broken, and that the
	// message may or may not have arrived.
	Send(message []byte) error
	// Close closes the connection. It must be called even if the connection is broken.
	Close() error
}

// Config configures an Endpoint.
type Config struct {
	Dial     func(ctx context.Context) (Connection, error) // connects to the remote node; may block
	Queue    int                                           // the maximum number of queued messages
	Pause    time.Duration                                 // the backoff after a failed Dial
	Patience time.Duration                                 // how long to keep dialing before giving up on the node
	Ended    func(reason error)                            // called once when the Endpoint stops
}

var (
	// ErrFull reports that a message was rejected because the queue is full.
	ErrFull = errors.New("endpoint: queue full")
	// ErrEnded reports that a message was rejected because the Endpoint has stopped.
	ErrEnded = errors.New("endpoint: ended")
)

// Endpoint sends posted messages to one remote node. Like an actor, it has a queue and a
// single goroutine, the one that calls Run, which owns the connection.
type Endpoint struct {
	Config
	queue chan []byte

	mu    sync.Mutex
	ended bool // guarded by mu, which is also held while sending to queue
}

// New returns an Endpoint. It accepts messages immediately, and sends them once Run is
// called.
func New(c Config) *Endpoint {
	return &Endpoint{Config: c, queue: make(chan []byte, c.Queue)}
}

// Post queues a message without blocking. It returns [ErrFull] if Queue messages are
// already waiting, and [ErrEnded] if the Endpoint has stopped. It is safe for concurrent
// use.
func (e *Endpoint) Post(message []byte) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ended {
		return ErrEnded
	}
	select {
	case e.queue <- message:
		return nil
	default:
		return ErrFull
	}
}

// Run sends the posted messages in order over a single connection. It dials when the
// first message arrives, and again after the connection breaks. A message whose Send
// fails is not resent.
//
// Run stops when ctx is done or when Dial has been failing for Patience. It then closes
// the connection, stops accepting messages, and calls Ended once.
func (e *Endpoint) Run(ctx context.Context) {
	reason := e.work(ctx)
	e.mu.Lock()
	e.ended = true
	e.mu.Unlock()
	e.Ended(reason)
}

// work sends messages until the Endpoint must stop, and returns the reason.
func (e *Endpoint) work(ctx context.Context) error {
	var c Connection
	for {
		select {
		case <-ctx.Done():
			if c != nil {
				_ = c.Close()
			}
			return ctx.Err()
		case message := <-e.queue:
			if c == nil {
				var err error
				if c, err = e.connect(ctx); err != nil {
					return err
				}
			}
			if c.Send(message) != nil {
				_ = c.Close()
				c = nil
			}
		}
	}
}

// connect dials until it succeeds, ctx is done, or Patience has elapsed.
func (e *Endpoint) connect(ctx context.Context) (Connection, error) {
	for began := time.Now(); ; {
		c, err := e.Dial(ctx)
		if err == nil || time.Since(began) >= e.Patience {
			return c, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(e.Pause):
		}
	}
}
