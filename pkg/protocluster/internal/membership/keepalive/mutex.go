package keepalive

import "context"

// A Mutex is a mutex whose lock operation can be canceled. Create one with [NewMutex].
type Mutex chan struct{}

// NewMutex returns an unlocked Mutex.
func NewMutex() Mutex { return make(Mutex, 1) }

// Lock locks t, or returns ctx's error if ctx is done first. It always succeeds if t is
// unlocked, so that cleanup can run with an expired context.
func (t Mutex) Lock(ctx context.Context) error {
	select {
	case t <- struct{}{}:
		return nil
	default:
	}
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Unlock unlocks t.
func (t Mutex) Unlock() { <-t }
