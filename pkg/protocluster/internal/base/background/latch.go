package background

import (
	"context"
	"sync"
)

// A Latch blocks waiters until it is opened. It allocates a channel only when a goroutine
// waits, because most latches open before that and a Latch is much smaller than a
// channel. The zero value is a closed latch. It is safe for concurrent use.
type Latch struct {
	mu   sync.Mutex
	open bool
	done chan struct{} // nil if there are no waiters
}

// Open releases all waiters. It must be called at most once.
func (l *Latch) Open() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open = true
	if l.done != nil {
		close(l.done)
		l.done = nil
	}
}

// IsOpen reports whether Open has been called.
func (l *Latch) IsOpen() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open
}

// Wait waits until l is open. It returns ctx.Err() if ctx is done first.
func (l *Latch) Wait(ctx context.Context) error {
	done := l.wait()
	if done == nil {
		return nil
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l *Latch) wait() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.done == nil && !l.open {
		l.done = make(chan struct{})
	}
	return l.done
}
