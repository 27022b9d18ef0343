// Package mpsc provides the multi-producer, single-consumer queues behind a mailbox. The
// consumer dequeues items in batches called runs.
//
// A briefly held mutex around a slice that is swapped as a whole is faster than a
// lock-free queue whenever the consumer finds more than one item, and it allocates
// nothing per item. A lock-free queue of segments also costs more per item.
package mpsc

import (
	"errors"
	"runtime"
	"sync"
)

// Errors returned by Push.
var (
	ErrClosed = errors.New("mpsc: queue is closed")
	ErrFull   = errors.New("mpsc: queue is full")
)

// A Queue is a FIFO queue of items of type T, each with an optional attachment of type X.
// The zero value is an empty, open queue.
type Queue[T any, X comparable] struct {
	mu      sync.Mutex
	items   []T    // the newest items, at most one slab
	waiting uint32 // number of items in items and more
	closed  bool
	with    []X            // attachments for items; see Run
	more    *backlog[T, X] // nil until the queue exceeds one slab
}

// backlog holds the full slabs, and empty ones for reuse. A single growing slice spent a
// third of a sender's time on copying.
type backlog[T any, X comparable] struct {
	full  []Run[T, X] // oldest first, starting at index taken
	taken int
	empty []Run[T, X]
}

// slab is the number of items per slice.
const slab = 256

// A producer yields each time another stride items are queued. Otherwise, it could push
// hundreds of thousands before the consumer runs, and they would fall out of the CPU
// cache.
const stride = 1024

// Push appends v with attachment x. It returns ErrClosed if the queue is closed, or
// ErrFull if it already holds limit items. It blocks only for the duration of another
// push.
//
// After contending for the lock, Push yields if the consumer has a backlog. Two
// concurrent producers would otherwise occupy both processors while moving the lock
// between their caches.
func (q *Queue[T, X]) Push(v T, x X, limit int) error {
	contended := !q.mu.TryLock()
	if contended {
		q.mu.Lock()
	}
	if err := q.checkRoom(1, limit); err != nil {
		q.mu.Unlock()
		return err
	}
	if len(q.items) == cap(q.items) {
		q.grow()
	}
	q.with = attach(q.with, len(q.items), x)
	q.items = append(q.items, v)
	q.waiting++
	waiting := q.waiting
	q.mu.Unlock()
	if waiting%stride == 0 || contended && waiting > slab {
		runtime.Gosched()
	}
	return nil
}

// PushAll is like Push for the n items that at returns. It appends all of them or none.
func (q *Queue[T, X]) PushAll(n int, at func(i int) (T, X), limit int) error {
	q.mu.Lock()
	if err := q.checkRoom(n, limit); err != nil {
		q.mu.Unlock()
		return err
	}
	before := q.waiting
	q.waiting += uint32(n)
	waiting := q.waiting
	for i := range n {
		if len(q.items) == cap(q.items) {
			q.grow()
		}
		v, x := at(i)
		q.with = attach(q.with, len(q.items), x)
		q.items = append(q.items, v)
	}
	q.mu.Unlock()
	if waiting/stride != before/stride {
		runtime.Gosched()
	}
	return nil
}

// checkRoom returns an error if n more items cannot be added. The caller must hold q.mu.
func (q *Queue[T, X]) checkRoom(n, limit int) error {
	switch {
	case q.closed:
		return ErrClosed
	case int(q.waiting) > limit-n:
		return ErrFull
	}
	return nil
}

// grow makes room for an item in the cases that append handles poorly. The first item and
// its attachment, which is all that most actors need, share one allocation. The caller
// must hold q.mu.
func (q *Queue[T, X]) grow() {
	switch n := cap(q.items); {
	case n >= slab:
		q.shelve()
	case n == 0:
		first := new(struct {
			item [1]T
			with [1]X
		})
		q.items, q.with = first.item[:0], first.with[:0]
	}
}

// shelve moves the full slab to the backlog and starts a new one. The caller must hold
// q.mu.
func (q *Queue[T, X]) shelve() {
	if q.more == nil {
		q.more = new(backlog[T, X])
	}
	b := q.more
	if len(b.full) == cap(b.full) && b.taken > 0 {
		b.full = b.full[:copy(b.full, b.full[b.taken:])]
		b.taken = 0
	}
	b.full = append(b.full, Run[T, X]{items: q.items, with: q.with})
	if n := len(b.empty) - 1; n >= 0 {
		q.items = b.empty[n].items
		q.with = b.empty[n].with
		b.empty = b.empty[:n]
		// The slab is in the cache of the consumer's processor. Clearing it transfers it
		// all at once, instead of stalling every other push.
		clear(q.items[:slab])
		return
	}
	q.items, q.with = make([]T, 0, slab), nil
}

// Swap replaces the contents of r with the oldest items, and reuses r's memory for future
// items. All items in r must be done. In steady state, a queue therefore does not
// allocate.
func (q *Queue[T, X]) Swap(r *Run[T, X]) {
	r.items = r.items[:0]
	r.with = r.with[:0]
	r.next = 0
	q.mu.Lock()
	b := q.more
	if b != nil && b.taken < len(b.full) {
		spare := *r
		*r = b.full[b.taken]
		b.taken++
		if b.taken == len(b.full) {
			b.full, b.taken = b.full[:0], 0
		}
		if spare.CapExceeds(slab - 1) {
			b.empty = append(b.empty, spare)
		}
	} else {
		r.items, q.items = q.items, r.items
		r.with, q.with = q.with, r.with
	}
	q.waiting -= uint32(len(r.items))
	q.mu.Unlock()
}

// Peek returns the attachments of up to n items: first those left in the consumer's run r, and then
// those in the queue. It may omit zero attachments.
func (q *Queue[T, X]) Peek(r *Run[T, X], n int) []X {
	var all []X
	add := func(with []X) { all = append(all, with[:min(len(with), n-len(all))]...) }
	add(r.with[min(r.next, len(r.with)):])
	q.mu.Lock()
	defer q.mu.Unlock()
	if b := q.more; b != nil {
		for i := b.taken; i < len(b.full) && len(all) < n; i++ {
			add(b.full[i].with)
		}
	}
	add(q.with)
	return all
}

// Trim frees the memory of the queue and of the consumer's run r, if both are empty.
func (q *Queue[T, X]) Trim(r *Run[T, X]) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting == 0 && r.Empty() {
		q.items, q.with, q.more = nil, nil, nil
		*r = Run[T, X]{}
	}
}

// Empty reports whether the queue is empty.
func (q *Queue[T, X]) Empty() bool { return q.Len() == 0 }

// Len returns the number of items in the queue.
func (q *Queue[T, X]) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return int(q.waiting)
}

// Close makes the queue reject further items, and appends the remaining ones to r.
func (q *Queue[T, X]) Close(r *Run[T, X]) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	if b := q.more; b != nil {
		for _, older := range b.full[b.taken:] {
			r.Append(older)
		}
	}
	r.Append(Run[T, X]{items: q.items, with: q.with})
	q.items, q.with, q.more, q.waiting = nil, nil, nil, 0
}
