// Package endpoint is the exercise Endpoint: an ordered, reconnecting send queue for one remote
// node.
package endpoint

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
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
	// Add your fields here.
}

// New returns an Endpoint. It accepts messages immediately, and sends them once Run is
// called.
func New(c Config) *Endpoint {
	// Add your code here.
	return &Endpoint{Config: c}
}

// Post queues a message without blocking. It returns [ErrFull] if Queue messages are
// already waiting, and [ErrEnded] if the Endpoint has stopped. It is safe for concurrent
// use.
func (e *Endpoint) Post(message []byte) error {
	return todo.Error("3.3")
}

// Run sends the posted messages in order over a single connection. It dials when the
// first message arrives, and again after the connection breaks. A message whose Send
// fails is not resent.
//
// Run stops when ctx is done or when Dial has been failing for Patience. It then closes
// the connection, stops accepting messages, and calls Ended once.
func (e *Endpoint) Run(ctx context.Context) {
	// Add your code here.
}
