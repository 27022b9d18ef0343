// Package group makes calls together that come while others are on their way: one
// transaction then serves many callers.
package group

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// ErrClosed is the answer to calls after Close.
var ErrClosed = fmt.Errorf("%w: the store is closed", actor.ErrNotDelivered)

// Group makes calls in batches. Set the exported fields first; the methods may be
// called concurrently. It starts Parallel goroutines at most, which end when nothing
// waits, and for which Close waits.
type Group[K comparable, In, Out any] struct {
	// Run makes the calls of a batch, whose keys differ, and sets what becomes of each.
	// Its error is that of all.
	Run func(ctx context.Context, batch []*Call[K, In, Out]) error
	// Alone tells by the error of a batch that one call of many may be the reason:
	// then each is made by itself. Nil: never.
	Alone func(error) bool
	// Most is how many calls make a batch.
	Most int
	// Parallel is how many batches are on their way at a time.
	Parallel int
	// Within bounds one batch.
	Within time.Duration
	// Gap is left between two batches if calls wait already, so that others may have
	// their turn at what batches need.
	Gap time.Duration

	mu      sync.Mutex
	waiting []*Call[K, In, Out]
	running int
	closed  bool
	runners sync.WaitGroup
}

// Call is one call of a batch.
type Call[K comparable, In, Out any] struct {
	Key K
	In  In
	Out Out
	Err error

	done chan struct{}
}

// Do makes a call, together with others that come. If ctx ends first, the error Is
// actor.ErrNotDelivered where the call had not begun, and it is not made then.
func (g *Group[K, In, Out]) Do(ctx context.Context, key K, in In) (Out, error) {
	c := &Call[K, In, Out]{Key: key, In: in, done: make(chan struct{})}
	if !g.add(ctx, c) {
		return c.Out, ErrClosed
	}
	select {
	case <-c.done:
		return c.Out, c.Err
	case <-ctx.Done():
	}
	var none Out
	if g.withdraw(c) {
		return none, fmt.Errorf("%w: the store has not come to it: %w", actor.ErrNotDelivered, context.Cause(ctx))
	}
	return none, fmt.Errorf("the store has not answered: %w", context.Cause(ctx))
}

func (g *Group[K, In, Out]) add(ctx context.Context, c *Call[K, In, Out]) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.waiting = append(g.waiting, c)
	if g.running < g.Parallel {
		g.running++
		g.runners.Go(func() { g.serve(context.WithoutCancel(ctx)) })
	}
	return true
}

// withdraw takes c back; false if it has begun.
func (g *Group[K, In, Out]) withdraw(c *Call[K, In, Out]) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, w := range g.waiting {
		if w == c {
			g.waiting = append(g.waiting[:i:i], g.waiting[i+1:]...)
			return true
		}
	}
	return false
}

// serve makes calls until none waits.
func (g *Group[K, In, Out]) serve(ctx context.Context) {
	again := false
	for batch := g.next(); len(batch) > 0; batch = g.next() {
		if again && g.Gap > 0 {
			background.Sleep(ctx, g.Gap)
		}
		again = true
		if err := g.run(ctx, batch); err != nil && len(batch) > 1 && g.Alone != nil && g.Alone(err) {
			for i := range batch {
				_ = g.run(ctx, batch[i:i+1]) // the call has the error
			}
		}
		for _, c := range batch {
			close(c.done)
		}
	}
}

// next takes the calls that waited longest, one of each key; others keep their order.
func (g *Group[K, In, Out]) next() []*Call[K, In, Out] {
	g.mu.Lock()
	defer g.mu.Unlock()
	var batch, rest []*Call[K, In, Out]
	seen := make(map[K]bool, min(len(g.waiting), g.Most))
	for i, c := range g.waiting {
		if len(batch) == g.Most {
			rest = append(rest, g.waiting[i:]...)
			break
		}
		if seen[c.Key] {
			rest = append(rest, c)
			continue
		}
		seen[c.Key] = true
		batch = append(batch, c)
	}
	g.waiting = rest
	if len(batch) == 0 {
		g.running--
	}
	return batch
}

func (g *Group[K, In, Out]) run(ctx context.Context, batch []*Call[K, In, Out]) error {
	ctx, cancel := context.WithTimeoutCause(ctx, g.Within, errSlow)
	defer cancel()
	for _, c := range batch {
		c.Err = nil
	}
	err := g.Run(ctx, batch)
	if err != nil {
		for _, c := range batch {
			c.Err = err
		}
	}
	return err
}

var errSlow = errors.New("the store took too long")

// Close makes no more calls, and waits for those that have come.
func (g *Group[K, In, Out]) Close() {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.runners.Wait()
}
