package memory

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// fault is what is wrong with a store.
type fault struct {
	mu    sync.Mutex
	delay time.Duration
	down  error
	lost  int
}

// Slow has each call take so long from now on, which it spends before it does anything.
func (s *Store) Slow(d time.Duration) {
	s.fault.mu.Lock()
	defer s.fault.mu.Unlock()
	s.fault.delay = d
}

// Down has each call fail with err, without doing anything, until Up. Calls that are
// under way fail too.
func (s *Store) Down(err error) {
	s.fault.mu.Lock()
	defer s.fault.mu.Unlock()
	if err == nil {
		err = errors.New("the store is down")
	}
	s.fault.down = err
}

// Up undoes Down.
func (s *Store) Up() {
	s.fault.mu.Lock()
	defer s.fault.mu.Unlock()
	s.fault.down = nil
}

// LoseAnswers has the next n calls that change something do so, and then fail as if
// the answer had been lost.
func (s *Store) LoseAnswers(n int) {
	s.fault.mu.Lock()
	defer s.fault.mu.Unlock()
	s.fault.lost = n
}

var errLost = errors.New("the store did not answer")

// do makes a call, holding mu, unless a fault is in the way.
func (f *fault) do(ctx context.Context, changes bool, call func() error, mu *sync.Mutex) error {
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
	lost := changes && f.lost > 0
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
