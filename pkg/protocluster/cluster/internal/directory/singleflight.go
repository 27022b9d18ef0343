package directory

import (
	"context"
	"fmt"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// This file coalesces concurrent lookups of the same actor. Unlike
// golang.org/x/sync/singleflight, it cancels a lookup once all of its callers have given
// up.

// A singleflight runs at most one lookup per key at a time and shares the result among its
// callers. A lookup is canceled only when no caller is waiting for it. Create one
// with newSingleflight. It is safe for concurrent use.
type singleflight[K comparable] struct {
	system *actor.System
	tasks  *background.Tasks

	mu      sync.Mutex
	running map[K]*call
}

// A lookUpFunc returns the PID for id.
type lookUpFunc[K comparable] func(ctx context.Context, id K) (*actor.PID, error)

// A call is one lookup in flight.
type call struct {
	result  *actor.Future // a Future, so that a waiting handler releases its worker
	waiting int           // guarded by singleflight.mu
	cancel  context.CancelFunc
}

// newSingleflight returns a singleflight that runs its lookups in tasks.
func newSingleflight[K comparable](system *actor.System, tasks *background.Tasks) *singleflight[K] {
	return &singleflight[K]{system: system, tasks: tasks, running: make(map[K]*call)}
}

// Do starts a lookup of id or joins the one in flight, and waits for the result. It
// returns closed if the tasks have been stopped. If ctx is done first, the error matches
// actor.ErrNotDelivered.
func (g *singleflight[K]) Do(ctx context.Context, id K, closed error, lookUp lookUpFunc[K]) (*actor.PID, error) {
	c := g.join(id, lookUp)
	if c == nil {
		return nil, closed
	}
	defer g.leave(id, c)
	pid, err := c.result.Wait(ctx)
	switch {
	case err == nil:
		return pid.(*actor.PID), nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("lookup: %w (%w)", ctx.Err(), actor.ErrNotDelivered)
	}
	return nil, err
}

// join returns the call for id, starting it if necessary. It returns nil if the tasks
// have been stopped.
func (g *singleflight[K]) join(id K, lookUp lookUpFunc[K]) *call {
	g.mu.Lock()
	defer g.mu.Unlock()
	c := g.running[id]
	if c == nil {
		c = &call{result: g.system.NewFuture(0)}
		c.cancel = g.tasks.Go("look-up", func(ctx context.Context) {
			pid, err := lookUp(ctx, id)
			g.finish(id, c)
			if err != nil {
				c.result.Fail(err)
				return
			}
			c.result.Complete(pid)
		})
		if c.cancel == nil {
			return nil
		}
		g.running[id] = c
	}
	c.waiting++
	return c
}

func (g *singleflight[K]) leave(id K, c *call) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if c.waiting--; c.waiting == 0 {
		c.cancel()
		g.forget(id, c)
	}
}

func (g *singleflight[K]) finish(id K, c *call) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.forget(id, c)
}

// forget makes the next caller start a new lookup. g.mu must be held.
func (g *singleflight[K]) forget(id K, c *call) {
	if g.running[id] == c {
		delete(g.running, id)
	}
}
