// Package endpoint is the exercise Endpoint.
package endpoint

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// Connection delivers messages to another node in order, until it breaks.
type Connection interface {
	Send(message []byte) error
	Close() error
}

// Config configures an Endpoint.
type Config struct {
	Dial     func(ctx context.Context) (Connection, error)
	Queue    int
	Pause    time.Duration
	Patience time.Duration
	Ended    func(reason error)
}

var (
	// ErrFull reports that the queue is full.
	ErrFull = errors.New("endpoint: queue full")
	// ErrEnded reports that the Endpoint has stopped.
	ErrEnded = errors.New("endpoint: ended")
)

// Endpoint is a state machine whose states are functions.
type Endpoint struct {
	Config
	room  chan struct{} // holds one token per free slot in the queue
	mail  chan []byte
	ended atomic.Bool
}

// New returns an Endpoint that accepts messages.
func New(c Config) *Endpoint {
	e := &Endpoint{Config: c, room: make(chan struct{}, c.Queue), mail: make(chan []byte, c.Queue)}
	for range c.Queue {
		e.room <- struct{}{}
	}
	return e
}

// Post takes a token and queues the message.
func (e *Endpoint) Post(message []byte) error {
	if e.ended.Load() {
		return ErrEnded
	}
	select {
	case <-e.room:
		e.mail <- message
		return nil
	default:
		return ErrFull
	}
}

// step runs one state and returns the next, or an error to stop.
type step func(ctx context.Context) (step, error)

// Run runs the state machine.
func (e *Endpoint) Run(ctx context.Context) {
	next, err := step(e.idle), error(nil)
	for err == nil {
		next, err = next(ctx)
	}
	e.ended.Store(true)
	e.Ended(err)
}

func (e *Endpoint) idle(ctx context.Context) (step, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case m := <-e.mail:
		e.room <- struct{}{}
		return e.connecting(m, time.Now()), nil
	}
}

func (e *Endpoint) connecting(m []byte, since time.Time) step {
	return func(ctx context.Context) (step, error) {
		c, err := e.Dial(ctx)
		if err == nil {
			return e.sending(c, m), nil
		}
		if time.Since(since) >= e.Patience {
			return nil, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(e.Pause):
			return e.connecting(m, since), nil
		}
	}
}

func (e *Endpoint) sending(c Connection, m []byte) step {
	return func(ctx context.Context) (step, error) {
		if c.Send(m) != nil {
			c.Close()
			return e.idle, nil
		}
		select {
		case <-ctx.Done():
			c.Close()
			return nil, ctx.Err()
		case m := <-e.mail:
			e.room <- struct{}{}
			return e.sending(c, m), nil
		}
	}
}
