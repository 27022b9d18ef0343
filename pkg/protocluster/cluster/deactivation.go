package cluster

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// Kinds with an idle timeout or a cap keep their activations in a heap, least
// recently used first. A message only stamps its activation; the heap learns
// of that when the activation comes to its top.

// limited reports whether activations of the kind are deactivated when they are idle or
// too many.
func (k *hosted) limited() bool { return k.IdleTimeout > 0 || k.MaxActive > 0 }

// push adds a to those that may be deactivated, and returns who has to go for it.
// Callers hold activations.mu, as for all methods here.
func (k *hosted) push(a *activation) (those []*activation) {
	if k.limited() {
		k.used.Push(&a.Item, a)
	}
	if k.MaxActive > 0 {
		those = k.used.Beyond(k.MaxActive)
	}
	return endingAll(those)
}

func endingAll(those []*activation) []*activation {
	for _, a := range those {
		a.ending, a.told, a.idle = true, true, true
	}
	return those
}

// drop takes a out of those that may be deactivated.
func (k *hosted) drop(a *activation) { k.used.Remove(&a.Item) }

// sweep deactivates what is idle for too long, until ctx ends. While there is
// nothing to deactivate it sleeps for the shortest timeout of all kinds.
func (t *activations) sweep(ctx context.Context) {
	for background.Sleep(ctx, max(t.deactivateIdle(time.Since(t.began)), time.Millisecond)) {
	}
}

// deactivateIdle deactivates what is due at now and returns how long nothing will be.
func (t *activations) deactivateIdle(now time.Duration) (pause time.Duration) {
	pause = time.Hour
	var those []*activation
	t.mu.Lock()
	for _, k := range t.kinds {
		if k.IdleTimeout > 0 {
			idle, oldest := k.used.Until(now-k.IdleTimeout, now)
			pause = min(pause, oldest+k.IdleTimeout-now)
			for _, a := range idle {
				if a.pins.Load() > 0 || t.node.system.Busy(a.pid) { // with what it does, or waits for
					a.Use(now)
					k.used.Push(&a.Item, a)
					continue
				}
				those = append(those, a)
			}
		}
	}
	endingAll(those)
	t.mu.Unlock()
	for _, a := range those {
		t.finish(a, drained)
	}
	return pause
}

// KeepActive exempts the activation from the idle timeout until release is called.
// Package grain uses it for open streams.
func (a *activation) KeepActive() (release func()) {
	a.pins.Add(1)
	return func() {
		a.Use(time.Since(a.node.activations.began))
		a.pins.Add(-1)
	}
}
