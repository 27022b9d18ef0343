package limiter

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file finds out whether an operator has paused a kind or a method, so that its posted calls must not start.

// pauseLag is how long a member may take to notice a pause, or its end.
const pauseLag = time.Second

// A pauseCache holds the pauses that a kind last read. It reads them on demand, so an idle kind costs nothing, and one that
// has just started misses none. It is safe for concurrent use.
type pauseCache struct {
	mu      sync.Mutex
	pauses  []driver.Pause
	readAt  time.Time // when the read that returned pauses began
	reading int       // reads in progress
}

// IsPaused reports whether an operator has paused a method of kind. If its cache is too old, it calls read.
func (l *Limiter) IsPaused(ctx context.Context, kind, method string, read func(context.Context) ([]driver.Pause, error)) (bool, error) {
	pauses, err := l.pauses.get(ctx, read)
	applies := func(p driver.Pause) bool { return p.Kind == kind && (p.Method == "" || p.Method == method) }
	return slices.ContainsFunc(pauses, applies), err
}

// get returns the pauses. If the cache is too old, it calls read.
func (c *pauseCache) get(ctx context.Context, read func(context.Context) ([]driver.Pause, error)) ([]driver.Pause, error) {
	c.mu.Lock()
	pauses := c.pauses
	began := time.Now()
	age := began.Sub(c.readAt)
	beingRefreshed := age < pauseLag && c.reading > 0 // another caller is refreshing the cache, which is still recent enough
	fresh := age < pauseLag/2 || beingRefreshed
	if fresh {
		c.mu.Unlock()
		return pauses, nil
	}
	c.reading++
	c.mu.Unlock()

	pauses, err := read(ctx)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.reading--
	if err != nil {
		return nil, err
	}
	if isNewest := !began.Before(c.readAt); isNewest {
		c.pauses = pauses
		c.readAt = began
	}
	return pauses, nil
}
