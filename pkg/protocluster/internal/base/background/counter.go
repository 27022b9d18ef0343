package background

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
)

// An InFlightCounter is a cheaper [InFlight] for short, unnamed operations. It uses two atomic
// additions instead of two lock acquisitions. Create it with [NewInFlightCounter]. It is safe
// for concurrent use.
type InFlightCounter struct {
	_      [64]byte     // prevents false sharing
	inside atomic.Int64 // number of operations, plus shut once closed
	_      [64]byte
	once   sync.Once
	empty  chan struct{} // closed once the counter is shut and empty
}

const shut = 1 << 62

// NewInFlightCounter returns an open counter.
func NewInFlightCounter() *InFlightCounter { return &InFlightCounter{empty: make(chan struct{})} }

// Enter starts an operation, which the caller must end with Leave. It returns false after
// Finish has been called.
func (t *InFlightCounter) Enter() bool {
	if t.inside.Add(1) < shut {
		return true
	}
	t.Leave()
	return false
}

// Leave ends an operation started by Enter.
func (t *InFlightCounter) Leave() {
	if t.inside.Add(-1) == shut {
		t.once.Do(func() { close(t.empty) })
	}
}

// Finish rejects new operations and waits until those in progress have ended or ctx is
// done.
func (t *InFlightCounter) Finish(ctx context.Context) error {
	if t.inside.Or(shut)&^shut == 0 {
		t.once.Do(func() { close(t.empty) })
	}
	select {
	case <-t.empty:
		return nil
	case <-ctx.Done():
	}
	select {
	case <-t.empty: // prefer success if both are ready
		return nil
	default:
		return fmt.Errorf("%d calls still in progress: %w", t.inside.Load()&^shut, context.Cause(ctx))
	}
}
