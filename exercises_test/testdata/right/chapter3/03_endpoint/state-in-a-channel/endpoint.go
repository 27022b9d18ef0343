// Package endpoint is the exercise Endpoint.
package endpoint

import (
	"context"
	"errors"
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

// Endpoint keeps its queue in a channel, which acts as a lock.
type Endpoint struct {
	c     Config
	state chan state
	work  chan struct{} // signaled when messages may be queued
}

type state struct {
	messages [][]byte
	ended    bool
}

// New returns an Endpoint that accepts messages.
func New(c Config) *Endpoint {
	e := &Endpoint{c, make(chan state, 1), make(chan struct{}, 1)}
	e.state <- state{}
	return e
}

// Post appends a message to the queue.
func (e *Endpoint) Post(message []byte) error {
	s := <-e.state
	defer func() { e.state <- s }()
	if s.ended {
		return ErrEnded
	}
	if len(s.messages) == e.c.Queue {
		return ErrFull
	}
	s.messages = append(s.messages, message)
	select {
	case e.work <- struct{}{}:
	default:
	}
	return nil
}

// Run repeatedly drains the queue.
func (e *Endpoint) Run(ctx context.Context) {
	var conn Connection
	var why error
	for why == nil {
		select {
		case <-ctx.Done():
			why = ctx.Err()
		case <-e.work:
			conn, why = e.sendAll(ctx, conn)
		}
	}
	if conn != nil {
		_ = conn.Close()
	}
	<-e.state
	e.state <- state{ended: true}
	e.c.Ended(why)
}

func (e *Endpoint) sendAll(ctx context.Context, conn Connection) (Connection, error) {
	for {
		s := <-e.state
		if len(s.messages) == 0 {
			e.state <- s
			return conn, nil
		}
		first := s.messages[0]
		s.messages = s.messages[1:]
		e.state <- s
		for deadline := time.Now().Add(e.c.Patience); conn == nil; {
			var err error
			if conn, err = e.c.Dial(ctx); err == nil {
				break
			}
			conn = nil
			if !time.Now().Before(deadline) {
				return nil, err
			}
			select {
			case <-time.After(e.c.Pause):
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		if conn.Send(first) != nil {
			_ = conn.Close()
			conn = nil
		}
		if ctx.Err() != nil {
			return conn, ctx.Err()
		}
	}
}
