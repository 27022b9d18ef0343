package state

import (
	"context"
	"slices"
	"sync"
	"time"
)

// pauseLag is how long a member may take to notice a pause, or its end.
const pauseLag = time.Second

// A pauseCache holds the pauses that a kind last read. It reads them on demand, so an idle kind costs nothing, and one that
// has just started misses none. It is safe for concurrent use.
type pauseCache struct {
	mu      sync.Mutex
	pauses  []Pause
	read    time.Time // when the read of pauses began
	reading int       // reads in progress
}

// include reports whether a method of kind is paused. If the cache is too old, it calls read.
func (c *pauseCache) include(ctx context.Context, kind, method string, read func(context.Context) ([]Pause, error)) (bool, error) {
	c.mu.Lock()
	pauses, began := c.pauses, time.Now()
	age := began.Sub(c.read)
	refreshed := age < pauseLag && c.reading > 0 // under load, one caller reads in time for the others
	fresh := age < pauseLag/2 || refreshed
	if !fresh {
		c.reading++
	}
	c.mu.Unlock()
	if !fresh {
		var err error
		if pauses, err = read(ctx); !c.store(pauses, began, err) {
			return false, err
		}
	}
	return slices.ContainsFunc(pauses, func(p Pause) bool { return p.Kind == kind && (p.Method == "" || p.Method == method) }), nil
}

// store takes the result of a read, and reports whether it has succeeded.
func (c *pauseCache) store(pauses []Pause, began time.Time, err error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reading--
	if err == nil && !began.Before(c.read) {
		c.pauses, c.read = pauses, began
	}
	return err == nil
}

// paused reports whether an operator has paused a method of the identity's kind.
func (sc *storeClient) paused(ctx context.Context, method string) (bool, error) {
	if sc.work == nil {
		return false, nil
	}
	return sc.pauses.include(ctx, sc.id.Kind, method, func(ctx context.Context) (found []Pause, err error) {
		err = sc.call(ctx, func(ctx context.Context) (err error) {
			found, err = sc.work.Pauses(ctx)
			return err
		})
		return found, err
	})
}
