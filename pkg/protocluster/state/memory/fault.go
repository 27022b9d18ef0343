package memory

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// This file lets a test make the store slow, unavailable or lose its answers.

// faults contains the faults that are currently injected into a store.
type faults struct {
	mu            sync.Mutex
	delay         time.Duration
	down          error
	answersToLose int
}

// Slow makes each later call wait for d before it does anything. Zero removes the delay.
func (s *Store) Slow(d time.Duration) {
	s.faults.mu.Lock()
	defer s.faults.mu.Unlock()
	s.faults.delay = d
}

// Down makes every call fail with err and have no effect, until [Store.Up] is called.
// Calls that are being delayed by [Store.Slow] fail too.
func (s *Store) Down(err error) {
	s.faults.mu.Lock()
	defer s.faults.mu.Unlock()
	if err == nil {
		err = errors.New("the store is down")
	}
	s.faults.down = err
}

// Up ends the outage started by [Store.Down].
func (s *Store) Up() {
	s.faults.mu.Lock()
	defer s.faults.mu.Unlock()
	s.faults.down = nil
}

// LoseAnswers makes the next n writes take effect and then return an error, as if the
// response had been lost.
func (s *Store) LoseAnswers(n int) {
	s.faults.mu.Lock()
	defer s.faults.mu.Unlock()
	s.faults.answersToLose = n
}

var errLost = errors.New("the store's response was lost")

// withFaults runs call with the store locked, subject to the injected faults other than [Store.LoseAnswers].
func (s *Store) withFaults(ctx context.Context, call func() error) error {
	const mayLoseAnswer = false
	return s.faults.run(ctx, mayLoseAnswer, call, &s.mu)
}

// writeWithFaults is like withFaults, but its answer may be lost.
func (s *Store) writeWithFaults(ctx context.Context, call func() error) error {
	const mayLoseAnswer = true
	return s.faults.run(ctx, mayLoseAnswer, call, &s.mu)
}

// run runs call with mu locked, subject to the injected faults.
func (f *faults) run(ctx context.Context, mayLoseAnswer bool, call func() error, mu *sync.Mutex) error {
	f.mu.Lock()
	delay := f.delay
	f.mu.Unlock()
	if delay > 0 {
		select {
		case <-time.After(delay):
		case <-ctx.Done():
		}
	}

	if ctx.Err() != nil {
		return fmt.Errorf("%w: %w", actor.ErrNotDelivered, context.Cause(ctx))
	}

	f.mu.Lock()
	down := f.down
	lost := mayLoseAnswer && f.answersToLose > 0
	if lost && down == nil {
		f.answersToLose--
	}
	f.mu.Unlock()
	if down != nil {
		return fmt.Errorf("%w: %w", actor.ErrNotDelivered, down)
	}

	mu.Lock()
	err := call()
	mu.Unlock()
	if lost {
		return errLost
	}
	return err
}
