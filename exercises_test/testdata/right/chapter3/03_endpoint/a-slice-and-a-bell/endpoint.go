// Package endpoint is the exercise Endpoint.
package endpoint

import (
	"context"
	"errors"
	"sync"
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

// Endpoint queues messages in a slice and wakes Run through a channel.
type Endpoint struct {
	config Config
	bell   chan struct{}

	lock  sync.Mutex
	queue [][]byte
	over  bool
}

// New returns an Endpoint that accepts messages.
func New(c Config) *Endpoint { return &Endpoint{config: c, bell: make(chan struct{}, 1)} }

// Post appends a message and wakes Run.
func (e *Endpoint) Post(message []byte) error {
	e.lock.Lock()
	defer e.lock.Unlock()
	switch {
	case e.over:
		return ErrEnded
	case len(e.queue) >= e.config.Queue:
		return ErrFull
	}
	e.queue = append(e.queue, message)
	select {
	case e.bell <- struct{}{}:
	default:
	}
	return nil
}

// next dequeues the first message, if there is one.
func (e *Endpoint) next() (message []byte, ok bool) {
	e.lock.Lock()
	defer e.lock.Unlock()
	if len(e.queue) == 0 {
		return nil, false
	}
	message, e.queue = e.queue[0], e.queue[1:]
	return message, true
}

// Run connects when a message is queued, and dequeues it only once connected.
func (e *Endpoint) Run(ctx context.Context) {
	var c Connection
	var away time.Time
	end := func(reason error) {
		if c != nil {
			c.Close()
		}
		e.lock.Lock()
		e.over, e.queue = true, nil
		e.lock.Unlock()
		e.config.Ended(reason)
	}
	for {
		e.lock.Lock()
		empty := len(e.queue) == 0
		e.lock.Unlock()
		if empty {
			select {
			case <-e.bell:
				continue
			case <-ctx.Done():
				end(ctx.Err())
				return
			}
		}
		if ctx.Err() != nil {
			end(ctx.Err())
			return
		}
		if c == nil {
			if away.IsZero() {
				away = time.Now()
			}
			made, err := e.config.Dial(ctx)
			if err != nil {
				if ctx.Err() == nil && time.Since(away) >= e.config.Patience {
					end(err)
					return
				}
				pause := time.NewTimer(e.config.Pause)
				select {
				case <-pause.C:
				case <-ctx.Done():
					pause.Stop()
				}
				continue
			}
			c, away = made, time.Time{}
		}
		message, _ := e.next()
		if err := c.Send(message); err != nil {
			c.Close()
			c = nil
		}
	}
}
