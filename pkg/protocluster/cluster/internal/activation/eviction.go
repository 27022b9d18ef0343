package activation

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// A kind with an idle timeout or an activation limit keeps its activations in a heap,
// least recently used first. Handling a message only updates a timestamp. The heap is
// corrected lazily, when the activation reaches the top.

// evicts reports whether the kind has an idle timeout or an activation limit.
func (k *Kind) evicts() bool { return k.IdleTimeout > 0 || k.MaxActive > 0 }

// addCandidate makes a eligible for deactivation unless it is connected, and returns the activations that must be
// evicted to stay within the limit. Like the other methods of Kind in this file, it
// requires Table.mu to be held.
func (k *Kind) addCandidate(a *Activation) (list []*Activation) {
	if k.evicts() && k.pinned[a] == 0 {
		k.used.Push(&a.use, a)
	}
	if k.MaxActive > 0 {
		list = k.used.Beyond(k.MaxActive)
	}
	return markEvicted(list)
}

func markEvicted(list []*Activation) []*Activation {
	for _, a := range list {
		a.life.evict()
	}
	return list
}

// cancelEviction takes back the eviction of a, which has pending continuations, waiting callers or a stream, unless it is also ending for
// another reason. It stays out of the heap until it settles, so it does not count toward the limit.
func (a *Activation) cancelEviction() {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	a.life.cancelEviction()
}

// allowEviction makes a spared or disconnected activation eligible for deactivation again.
func (a *Activation) allowEviction() {
	a.use.Use(time.Since(a.table.began))
	var list []*Activation
	a.table.mu.Lock()
	if !a.life.ending() {
		list = a.kind.addCandidate(a)
	}
	a.table.mu.Unlock()
	for _, a := range list {
		a.stopActor(stopIfIdle)
	}
}

// removeCandidate makes a ineligible for deactivation.
func (k *Kind) removeCandidate(a *Activation) { k.used.Remove(&a.use) }

// Sweep deactivates idle activations until ctx is done. When there are no candidates, it
// sleeps for the shortest idle timeout of any kind.
func (t *Table) Sweep(ctx context.Context) {
	for background.Sleep(ctx, max(t.evictIdle(time.Since(t.began)), time.Millisecond)) {
	}
}

// evictIdle ends the activations whose idle timeout has expired at now. It returns
// the time until the next one can expire.
func (t *Table) evictIdle(now time.Duration) (pause time.Duration) {
	pause = time.Hour
	var list []*Activation
	t.mu.Lock()
	for _, k := range t.Kinds {
		if k.IdleTimeout > 0 {
			idle, oldest := k.used.Until(now-k.IdleTimeout, now)
			pause = min(pause, oldest+k.IdleTimeout-now)
			for _, a := range idle {
				// holding stashed messages, handling a message or waiting for a continuation
				if a.stashed.Load() > 0 || a.busy() {
					a.use.Use(now)
					k.used.Push(&a.use, a)
					continue
				}
				list = append(list, a)
			}
		}
	}
	markEvicted(list)
	t.mu.Unlock()
	for _, a := range list {
		a.stopActor(stopIfIdle)
	}
	return pause
}

// busy reports whether a is at work, other than on a tick. After a tick, it is left to the actor to decline an eviction.
func (a *Activation) busy() bool {
	return !a.ticking.Load() && a.table.System.Internal(hooks.Key{}).Busy(a.pid)
}

// recordUse is middleware that records the time of each use, and the size of the stash. Only kinds with an idle timeout
// or an activation limit have it.
func (a *Activation) recordUse(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		isTick := a.table.System.Internal(hooks.Key{}).IsQuietTick(ctx)
		if isTick != a.ticking.Load() {
			a.ticking.Store(isTick)
		}
		if !isTick && !IsLifecycle(ctx.Message()) {
			a.use.Use(time.Since(a.table.began))
		}
		next(ctx)
		if n := a.table.System.Internal(hooks.Key{}).Stashed(ctx); n != a.stashed.Load() {
			a.stashed.Store(n)
		}
	}
}
