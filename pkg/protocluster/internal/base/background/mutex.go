package background

import (
	"context"
	"sync"
)

// A CancelableMutex runs operations one at a time, and lets its owner interrupt them. Create it with
// [NewCancelableMutex]. It is safe for concurrent use.
type CancelableMutex struct {
	turn  chan struct{} // semaphore held by the running operation
	cause error

	mu        sync.Mutex
	over      bool
	interrupt context.CancelCauseFunc // cancels the running operation; nil if there is none
}

// NewCancelableMutex returns a CancelableMutex that cancels operations with the given cause.
func NewCancelableMutex(cause error) *CancelableMutex {
	return &CancelableMutex{turn: make(chan struct{}, 1), cause: cause}
}

// Begin waits until no other operation is running. If ctx is done first, it returns
// its cause. The returned context is derived from ctx and is also canceled by Abort.
// After Close, it is already canceled. The caller must call release.
func (s *CancelableMutex) Begin(ctx context.Context) (_ context.Context, release func(), err error) {
	select {
	case s.turn <- struct{}{}:
	default:
		select {
		case s.turn <- struct{}{}:
		case <-ctx.Done():
			return nil, nil, context.Cause(ctx)
		}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.interrupt = cancel
	if s.over {
		cancel(s.cause)
	}
	return ctx, func() {
		s.mu.Lock()
		s.interrupt = nil
		s.mu.Unlock()
		cancel(nil)
		<-s.turn
	}, nil
}

// Abort calls Close and cancels the running operation.
func (s *CancelableMutex) Abort() {
	if interrupt := s.Close(); interrupt != nil {
		interrupt(s.cause)
	}
}

// Close makes future operations start with a canceled context. It returns the function
// that cancels the running operation, or nil.
func (s *CancelableMutex) Close() context.CancelCauseFunc {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.over = true
	return s.interrupt
}

// Closed reports whether Close or Abort has been called.
func (s *CancelableMutex) Closed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.over
}
