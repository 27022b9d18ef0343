package cluster

import (
	"context"
	"fmt"
	"sync"
)

// lifecycle serializes Join, Connect, Leave and Close, and lets Close interrupt the
// others. It is safe for concurrent use.
type lifecycle struct {
	turn chan struct{} // semaphore held by the running operation

	mu        sync.Mutex
	over      bool
	interrupt context.CancelCauseFunc // cancels the running operation; nil if there is none
}

func newLifecycle() *lifecycle { return &lifecycle{turn: make(chan struct{}, 1)} }

// begin waits until no other operation is running. If ctx is done first, the error wraps
// its cause. The returned context is derived from ctx and is also canceled by abort.
// After close, it is already canceled with ErrClosed. The caller must call release.
func (l *lifecycle) begin(ctx context.Context) (_ context.Context, release func(), err error) {
	select {
	case l.turn <- struct{}{}:
	default:
		select {
		case l.turn <- struct{}{}:
		case <-ctx.Done():
			return nil, nil, fmt.Errorf("cluster: another Join or Leave is in progress: %w", context.Cause(ctx))
		}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.interrupt = cancel
	if l.over {
		cancel(ErrClosed)
	}
	return ctx, func() {
		l.mu.Lock()
		l.interrupt = nil
		l.mu.Unlock()
		cancel(nil)
		<-l.turn
	}, nil
}

// abort calls close and cancels the running operation.
func (l *lifecycle) abort() {
	if interrupt := l.close(); interrupt != nil {
		interrupt(ErrClosed)
	}
}

// close makes future operations start with a canceled context. It returns the function
// that cancels the running operation, or nil.
func (l *lifecycle) close() context.CancelCauseFunc {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.over = true
	return l.interrupt
}

// closed reports whether close or abort has been called.
func (l *lifecycle) closed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.over
}
