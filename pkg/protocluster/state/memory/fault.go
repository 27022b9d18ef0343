package memory

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// fault contains the faults that are currently injected into a store.
type fault struct {
	mu    sync.Mutex
	delay time.Duration
	down  error
	lost  int
}

// Slow makes each later call wait for d before it does anything. Zero removes the delay.
func (s *Store) Slow(d time.Duration) {
	s.fault.mu.Lock()
	defer s.fault.mu.Unlock()
	s.fault.delay = d
}

// Down makes every call fail with err and have no effect, until [Store.Up] is called.
// Calls that are being delayed by [Store.Slow] fail too.
func (s *Store) Down(err error) {
	s.fault.mu.Lock()
	defer s.fault.mu.Unlock()
	if err == nil {
		err = errors.New("the store is down")
	}
	s.fault.down = err
}

// Up ends the outage started by [Store.Down].
func (s *Store) Up() {
	s.fault.mu.Lock()
	defer s.fault.mu.Unlock()
	s.fault.down = nil
}

// LoseAnswers makes the next n writes take effect and then return an error, as if the
// response had been lost.
func (s *Store) LoseAnswers(n int) {
	s.fault.mu.Lock()
	defer s.fault.mu.Unlock()
	s.fault.lost = n
}

var errLost = errors.New("the store's response was lost")

// do runs call with the store locked, subject to the injected faults other than [Store.LoseAnswers].
func (s *Store) do(ctx context.Context, call func() error) error {
	return s.fault.do(ctx, false, call, &s.mu)
}

// doWrite is like do, but its answer may be lost.
func (s *Store) doWrite(ctx context.Context, call func() error) error {
	return s.fault.do(ctx, true, call, &s.mu)
}

// do runs call with mu locked, subject to the injected faults.
func (f *fault) do(ctx context.Context, mayLoseAnswer bool, call func() error, mu *sync.Mutex) error {
	f.mu.Lock()
	delay := f.delay
	f.mu.Unlock()
	if delay > 0 {
		timer := time.NewTimer(delay)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
	}

	if ctx.Err() != nil {
		return fmt.Errorf("%w: %w", actor.ErrNotDelivered, context.Cause(ctx))
	}

	f.mu.Lock()
	down := f.down
	lost := mayLoseAnswer && f.lost > 0
	if lost && down == nil {
		f.lost--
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
