package activation

import (
	"container/heap"
	"context"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// A kind with an idle timeout or an activation limit keeps its activations in a heap,
// least recently used first. Handling a message only updates a timestamp. The heap is
// corrected lazily, when the activation reaches the top.

// limited reports whether the kind has an idle timeout or an activation limit.
func (k *Kind) limited() bool { return k.IdleTimeout > 0 || k.MaxActive > 0 }

// push makes a eligible for deactivation unless it is connected, and returns the activations that must be
// evicted to stay within the limit. Like the other methods of Kind in this file, it
// requires Table.mu to be held.
func (k *Kind) push(a *Activation) (list []*Activation) {
	if k.limited() && k.connected[a] == 0 {
		k.used.Push(&a.use, a)
	}
	if k.MaxActive > 0 {
		list = k.used.Beyond(k.MaxActive)
	}
	return endingAll(list)
}

func endingAll(list []*Activation) []*Activation {
	for _, a := range list {
		a.ending, a.endRequested, a.idle = true, true, true
		a.eviction = new(background.Latch)
	}
	return list
}

// spare takes back the eviction of a, which has pending continuations, waiting callers or a stream, unless it is also ending for
// another reason. It stays out of the heap until it settles, so it does not count toward the limit.
func (a *Activation) spare() {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	if a.how == evicted {
		a.ending, a.endRequested, a.idle = false, false, false
		a.eviction.Open()
		a.eviction = nil
	}
}

// settle makes a spared or disconnected activation eligible for deactivation again.
func (a *Activation) settle() {
	a.use.Use(time.Since(a.table.began))
	var list []*Activation
	a.table.mu.Lock()
	if !a.ending {
		list = a.kind.push(a)
	}
	a.table.mu.Unlock()
	for _, a := range list {
		a.finish(evicted)
	}
}

// drop makes a ineligible for deactivation.
func (k *Kind) drop(a *Activation) { k.used.Remove(&a.use) }

// Sweep deactivates idle activations until ctx is done. When there are no candidates, it
// sleeps for the shortest idle timeout of any kind.
func (t *Table) Sweep(ctx context.Context) {
	for background.Sleep(ctx, max(t.deactivateIdle(time.Since(t.began)), time.Millisecond)) {
	}
}

// deactivateIdle ends the activations whose idle timeout has expired at now. It returns
// the time until the next one can expire.
func (t *Table) deactivateIdle(now time.Duration) (pause time.Duration) {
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
	endingAll(list)
	t.mu.Unlock()
	for _, a := range list {
		a.finish(evicted)
	}
	return pause
}

// busy reports whether a is at work, other than on a tick. After a tick, it is left to the actor to decline an eviction.
func (a *Activation) busy() bool {
	return !a.ticking.Load() && a.table.System.Internal(bridge.Key{}).Busy(a.pid)
}

// stamp is middleware that records the time of each use, and the size of the stash. Only kinds with an idle timeout
// or an activation limit have it.
func (a *Activation) stamp(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		_, isTick := ctx.Message().(*grains.Tick)
		if isTick != a.ticking.Load() {
			a.ticking.Store(isTick)
		}
		if !isTick && !IsLifecycle(ctx.Message()) {
			a.use.Use(time.Since(a.table.began))
		}
		next(ctx)
		if n := a.table.System.Internal(bridge.Key{}).Stashed(ctx); n != a.stashed.Load() {
			a.stashed.Store(n)
		}
	}
}

// An lruItem is the heap entry for one V, and is meant to be embedded in it. Use is safe for
// concurrent use. Everything else must be synchronized by the heap's owner.
type lruItem[V any] struct {
	value V
	used  atomic.Int64
	seen  int64 // the value of used that the heap is ordered by
	place int   // 1-based index in the heap; 0 if not in it
}

// Use records now as the time of the item's last use.
func (i *lruItem[V]) Use(now time.Duration) { i.used.Store(int64(now)) }

// An lruHeap holds items, least recently used first. The zero value is an empty heap.
type lruHeap[V any] struct{ items lruItems[V] }

// Len returns the number of items.
func (h *lruHeap[V]) Len() int { return len(h.items) }

// Push adds the item i with the value v, or moves it if it is in the heap.
func (h *lruHeap[V]) Push(i *lruItem[V], v V) {
	h.Remove(i)
	i.value, i.seen = v, i.used.Load()
	heap.Push(&h.items, i)
}

// Remove removes i if it is in the heap.
func (h *lruHeap[V]) Remove(i *lruItem[V]) {
	if i.place > 0 {
		heap.Remove(&h.items, i.place-1)
	}
}

// Oldest returns the least recently used value and the time of its last use. It returns
// false if the heap is empty.
func (h *lruHeap[V]) Oldest() (v V, used time.Duration, ok bool) {
	for len(h.items) > 0 {
		i := h.items[0]
		used := i.used.Load()
		if used == i.seen {
			return i.value, time.Duration(used), true
		}
		i.seen = used
		heap.Fix(&h.items, 0)
	}
	return v, 0, false
}

// Beyond removes and returns the least recently used values that exceed the given limit.
func (h *lruHeap[V]) Beyond(limit int) (removed []V) {
	for h.Len() > limit {
		v, _, _ := h.Oldest()
		heap.Pop(&h.items)
		removed = append(removed, v)
	}
	return removed
}

// Until removes and returns the values last used at or before instant. It also returns
// the oldest time of use among the remaining values, or now if there are none.
func (h *lruHeap[V]) Until(instant, now time.Duration) (removed []V, oldest time.Duration) {
	for {
		v, used, ok := h.Oldest()
		switch {
		case !ok:
			return removed, now
		case used > instant:
			return removed, used
		}
		heap.Pop(&h.items)
		removed = append(removed, v)
	}
}

// lruItems implements heap.Interface, ordered by lruItem.seen.
type lruItems[V any] []*lruItem[V]

func (s lruItems[V]) Len() int           { return len(s) }
func (s lruItems[V]) Less(i, j int) bool { return s[i].seen < s[j].seen }
func (s lruItems[V]) Swap(i, j int) {
	s[i], s[j] = s[j], s[i]
	s[i].place, s[j].place = i+1, j+1
}

// Push appends x, which must be an *lruItem.
func (s *lruItems[V]) Push(x any) {
	i := x.(*lruItem[V])
	*s = append(*s, i)
	i.place = len(*s)
}

// Pop removes and returns the last item.
func (s *lruItems[V]) Pop() any {
	last := len(*s) - 1
	i := (*s)[last]
	i.place = 0
	(*s)[last] = nil
	*s = (*s)[:last]
	return i
}
