package upkeep

import "context"

// A Turn is a mutex whose lock operation can be canceled. Create one with [NewTurn].
type Turn chan struct{}

// NewTurn returns an unlocked Turn.
func NewTurn() Turn { return make(Turn, 1) }

// Take locks t, or returns ctx's error if ctx is done first. It always succeeds if t is
// unlocked, so that cleanup can run with an expired context.
func (t Turn) Take(ctx context.Context) error {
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

// Pass unlocks t.
func (t Turn) Pass() { <-t }
