package service

import (
	"context"
	"fmt"
	"sync/atomic"
)

// A backlog counts the payments that are waiting to be credited.
type backlog struct {
	atomic.Int64

	emptied chan struct{}
}

func newBacklog() *backlog { return &backlog{emptied: make(chan struct{}, 1)} }

// done subtracts one payment.
func (b *backlog) done() {
	if b.Add(-1) <= 0 {
		select {
		case b.emptied <- struct{}{}:
		default:
		}
	}
}

// wait blocks until the backlog is empty. It doesn't poll, so it is precise enough to time one
// payment. Only one goroutine may wait at a time.
func (b *backlog) wait(ctx context.Context) error {
	for b.Load() > 0 {
		select {
		case <-b.emptied:
		case <-ctx.Done():
			return fmt.Errorf("service: waiting for %d credits: %w", b.Load(), context.Cause(ctx))
		}
	}
	return nil
}
