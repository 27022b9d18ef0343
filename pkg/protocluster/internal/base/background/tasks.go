// Package background runs goroutines on behalf of an owner that can cancel them and wait
// for them.
package background

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
)

// An InFlight counts operations in progress and lets its owner wait for them. Create it with
// [NewInFlight]. It is safe for concurrent use.
type InFlight struct {
	mu     sync.Mutex
	inside map[string]int // operation counts by name
	closed bool
	empty  chan struct{} // closed once the gate is closed and empty
}

// NewInFlight returns an open gate.
func NewInFlight() *InFlight {
	return &InFlight{inside: make(map[string]int), empty: make(chan struct{})}
}

// Enter starts an operation, which the caller must end with Leave. It returns false if
// the gate is closed.
func (g *InFlight) Enter(what string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.inside[what]++
	return true
}

// Leave ends an operation started by Enter with the same name.
func (g *InFlight) Leave(what string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inside[what]--
	if g.inside[what] == 0 {
		delete(g.inside, what)
	}
	if g.closed && len(g.inside) == 0 {
		close(g.empty)
	}
}

// Finish rejects new operations and waits until those in progress have ended or ctx is
// done.
func (g *InFlight) Finish(ctx context.Context) error {
	g.mu.Lock()
	if !g.closed && len(g.inside) == 0 {
		close(g.empty)
	}
	g.closed = true
	g.mu.Unlock()
	select {
	case <-g.empty:
		return nil
	case <-ctx.Done():
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.inside) == 0 {
		return nil
	}
	return fmt.Errorf("%v still running: %w", slices.Sorted(maps.Keys(g.inside)), context.Cause(ctx))
}

// Tasks is a group of goroutines that are stopped together.
type Tasks struct {
	*InFlight
	ctx    context.Context //nolint:containedctx // the parent of every task's context
	cancel context.CancelFunc
}

// NewTasks returns a group whose tasks inherit the values of ctx but not its
// cancellation.
func NewTasks(ctx context.Context) *Tasks {
	t := &Tasks{InFlight: NewInFlight()}
	t.ctx, t.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return t
}

// Go runs f in a new goroutine, with a context that is canceled by Stop or by cancel.
// After Finish or Stop, Go returns nil and does not run f.
func (t *Tasks) Go(what string, f func(ctx context.Context)) (cancel context.CancelFunc) {
	if !t.Enter(what) {
		return nil
	}
	ctx, cancel := context.WithCancel(t.ctx)
	go func() {
		defer t.Leave(what)
		defer cancel()
		growStack(0)
		f(ctx)
	}()
	return cancel
}

// growStack grows a new goroutine's stack to 8 KB in one step. Lookups need more than the
// initial 2 KB, and growing the stack twice with twenty frames on it costs more.
//
//go:noinline
func growStack(i int) byte {
	var room [4 << 10]byte
	return room[i]
}

// Stop cancels all tasks and waits until they have returned or ctx is done.
func (t *Tasks) Stop(ctx context.Context) error {
	t.cancel()
	return t.Finish(ctx)
}
