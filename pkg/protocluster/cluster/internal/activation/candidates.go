package activation

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// A kind with an idle timeout or an activation limit keeps the candidates for eviction in a heap, least recently used first. Handling a
// message only updates a timestamp. The heap is corrected lazily, when the activation reaches the top.

// evicts reports whether the kind has an idle timeout or an activation limit.
func (k *Kind) evicts() bool { return k.IdleTimeout > 0 || k.MaxActive > 0 }

// addCandidate makes a eligible for deactivation unless it is pinned, and returns the activations that must be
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

// removeCandidate makes a ineligible for deactivation.
func (k *Kind) removeCandidate(a *Activation) { k.used.Remove(&a.use) }

// forget stops counting a, which has left the table.
func (k *Kind) forget(a *Activation) {
	k.removeCandidate(a)
	delete(k.pinned, a)
	k.active--
}

// markEvicted marks the given activations as ending, and returns them. The caller must then stop their actors, without Table.mu.
func markEvicted(list []*Activation) []*Activation {
	for _, a := range list {
		a.life.evict()
	}
	return list
}

// cancelEviction takes back the eviction of a, which has pending continuations, waiting callers or a stream, unless it is also ending for
// another reason. It stays out of the heap until allowEviction is called, so it does not count toward the limit.
func (a *Activation) cancelEviction() {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	a.life.cancelEviction()
}

// allowEviction makes an activation that has declined an eviction, or has lost its last stream, eligible for deactivation again.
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

// busy reports whether a has stashed messages, or is handling a message or waiting for a continuation. Work on a tick doesn't count, so it
// is left to the actor to decline an eviction after one.
func (a *Activation) busy() bool {
	if a.stashed.Load() > 0 {
		return true
	}
	return !a.ticking.Load() && a.table.System.Internal(hooks.Key{}).Busy(a.pid)
}
