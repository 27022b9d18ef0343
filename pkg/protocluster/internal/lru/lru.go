// Package lru implements a heap ordered by least recent use. Using an item only updates
// its timestamp. The heap is corrected lazily, when the item reaches the top.
package lru

import (
	"container/heap"
	"sync/atomic"
	"time"
)

// An Item is the heap entry for one V, and is meant to be embedded in it. Use is safe for
// concurrent use. Everything else must be synchronized by the heap's owner.
type Item[V any] struct {
	value V
	used  atomic.Int64
	seen  int64 // the value of used that the heap is ordered by
	place int   // 1-based index in the heap; 0 if not in it
}

// Use records now as the time of the item's last use.
func (i *Item[V]) Use(now time.Duration) { i.used.Store(int64(now)) }

// A Heap holds items, least recently used first. The zero value is an empty heap.
type Heap[V any] struct{ items items[V] }

// Len returns the number of items.
func (h *Heap[V]) Len() int { return len(h.items) }

// Push adds the item i with the value v.
func (h *Heap[V]) Push(i *Item[V], v V) {
	i.value, i.seen = v, i.used.Load()
	heap.Push(&h.items, i)
}

// Remove removes i if it is in the heap.
func (h *Heap[V]) Remove(i *Item[V]) {
	if i.place > 0 {
		heap.Remove(&h.items, i.place-1)
	}
}

// Oldest returns the least recently used value and the time of its last use. It returns
// false if the heap is empty.
func (h *Heap[V]) Oldest() (v V, used time.Duration, ok bool) {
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
func (h *Heap[V]) Beyond(limit int) (removed []V) {
	for h.Len() > limit {
		v, _, _ := h.Oldest()
		heap.Pop(&h.items)
		removed = append(removed, v)
	}
	return removed
}

// Until removes and returns the values last used at or before instant. It also returns
// the oldest time of use among the remaining values, or now if there are none.
func (h *Heap[V]) Until(instant, now time.Duration) (removed []V, oldest time.Duration) {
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

// items implements heap.Interface, ordered by Item.seen.
type items[V any] []*Item[V]

func (s items[V]) Len() int           { return len(s) }
func (s items[V]) Less(i, j int) bool { return s[i].seen < s[j].seen }
func (s items[V]) Swap(i, j int) {
	s[i], s[j] = s[j], s[i]
	s[i].place, s[j].place = i+1, j+1
}

// Push appends x, which must be an *Item.
func (s *items[V]) Push(x any) {
	i := x.(*Item[V])
	*s = append(*s, i)
	i.place = len(*s)
}

// Pop removes and returns the last item.
func (s *items[V]) Pop() any {
	last := len(*s) - 1
	i := (*s)[last]
	i.place = 0
	(*s)[last] = nil
	*s = (*s)[:last]
	return i
}
