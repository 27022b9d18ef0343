package cluster

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// A kind with an idle timeout or an activation limit keeps its activations in a heap,
// least recently used first. Handling a message only updates a timestamp. The heap is
// corrected lazily, when the activation reaches the top.

// limited reports whether the kind has an idle timeout or an activation limit.
func (k *hosted) limited() bool { return k.IdleTimeout > 0 || k.MaxActive > 0 }

// push makes a eligible for deactivation, and returns the activations that must be
// evicted to stay within the limit. Like the other methods of hosted in this file, it
// requires activations.mu to be held.
func (k *hosted) push(a *activation) (list []*activation) {
	if k.limited() {
		k.used.Push(&a.Item, a)
	}
	if k.MaxActive > 0 {
		list = k.used.Beyond(k.MaxActive)
	}
	return endingAll(list)
}

func endingAll(list []*activation) []*activation {
	for _, a := range list {
		a.ending, a.endRequested, a.idle = true, true, true
	}
	return list
}

// drop makes a ineligible for deactivation.
func (k *hosted) drop(a *activation) { k.used.Remove(&a.Item) }

// sweep deactivates idle activations until ctx is done. When there are no candidates, it
// sleeps for the shortest idle timeout of any kind.
func (t *activations) sweep(ctx context.Context) {
	for background.Sleep(ctx, max(t.deactivateIdle(time.Since(t.began)), time.Millisecond)) {
	}
}

// deactivateIdle ends the activations whose idle timeout has expired at now. It returns
// the time until the next one can expire.
func (t *activations) deactivateIdle(now time.Duration) (pause time.Duration) {
	pause = time.Hour
	var list []*activation
	t.mu.Lock()
	for _, k := range t.kinds {
		if k.IdleTimeout > 0 {
			idle, oldest := k.used.Until(now-k.IdleTimeout, now)
			pause = min(pause, oldest+k.IdleTimeout-now)
			for _, a := range idle {
				// pinned, handling a message or waiting for a continuation
				if a.pins.Load() > 0 || t.node.system.Busy(a.pid) {
					a.Use(now)
					k.used.Push(&a.Item, a)
					continue
				}
				list = append(list, a)
			}
		}
	}
	endingAll(list)
	t.mu.Unlock()
	for _, a := range list {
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
