package admission

import (
	"container/list"
	"sync"
	"time"
)

// A ConcurrencyLimiter limits how many saves without a caller a member has in progress, such as those of ticks. They cannot be rejected,
// so package storeclient makes each of them wait for a permit. An estimate of the store decides how many permits there are.
//
// Requests accept a longer wait than targetLatency, so a flood of them would shrink the limit to nothing. While all permits are taken,
// requests may therefore make only as many saves as there are permits. Each side can then count on half of the member's saves, and use what
// the other leaves.
//
// It has a limit only while the store is overloaded, because a [CircuitBreaker] paces the saves while it is down.
//
// These alternatives are worse in an overload:
//
//   - With two queues in the store's batcher, ticks wait inside their grains, and hold up those grains' reads.
//   - With a fixed limit on each member's saves, many members together still overload the database.
//   - A limiter that treats every slow save as a sign of overload shrinks for a distant store with locked rows, and loses saves.
//
// The zero value is ready to use. Its methods are safe for concurrent use.
type ConcurrencyLimiter struct {
	mu       sync.Mutex
	store    estimate
	saving   int       // permits in use
	reserved int       // permits of messages that have yet to save; each is kept for targetLatency
	waiting  list.List // of *Ticket; it is empty unless there is a save or a reservation, whose end advances it
}

// A Ticket is one message's request for a permit of a ConcurrencyLimiter, which guards its fields. The zero value has asked for nothing.
type Ticket struct {
	ready    func() bool
	element  *list.Element // set while it waits
	reserved *time.Timer   // set from then until its save begins; frees the permit of a slow handler
}

// Full reports whether a new save would have to wait.
func (l *ConcurrencyLimiter) Full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.full()
}

func (l *ConcurrencyLimiter) full() bool {
	size := l.store.size
	return size > 0 && l.saving+l.reserved >= size && l.store.overloaded(time.Now())
}

// crowded reports whether requests have used up their share, given the number of all writes in progress.
func (l *ConcurrencyLimiter) crowded(writes int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.full() && writes-l.saving >= l.store.size && l.store.hasQueue(time.Now())
}

// Join puts t in the wait queue, at the front if it is urgent, and returns true, unless t need not wait. Once there is a permit for t, the
// limiter calls ready, and reserves the permit if that returns true. The function ready must neither block nor use the limiter.
func (l *ConcurrencyLimiter) Join(t *Ticket, urgent bool, ready func() bool) (waits bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t.reserved != nil || !l.full() {
		return false
	}
	t.ready, t.element = ready, l.waiting.PushBack(t)
	if urgent {
		l.waiting.MoveToFront(t.element)
	}
	return true
}

// Served records how long a successful attempt to save took, whether or not it had a permit of l.
func (l *ConcurrencyLimiter) Served(took time.Duration) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.store.served(now, took)
}

// Overloaded reports whether the store is slow, but making progress. Only then is it worth waiting for.
func (l *ConcurrencyLimiter) Overloaded() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.store.overloaded(time.Now())
}

// Cancel takes t out of the wait queue, or frees the permit that it has not used.
func (l *ConcurrencyLimiter) Cancel(t *Ticket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.release(t)
	l.advance()
}

// A Save is a save in progress in a ConcurrencyLimiter.
type Save struct {
	began    time.Time
	among    int // the number of saves that were then in progress, including this one
	reserved int // the number of permits that were then reserved
}

// Begin starts a save with the permit of t, or with an extra permit if t has none. End must follow.
func (l *ConcurrencyLimiter) Begin(t *Ticket) Save {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.release(t)
	l.saving++
	return Save{began: time.Now(), among: l.saving, reserved: l.reserved}
}

// End frees the permit of s, and adjusts the size to the time that s has spent in the store.
func (l *ConcurrencyLimiter) End(s Save, took time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.store.ended(time.Now(), s, took)
	l.saving--
	l.advance()
}

// release takes t out of the wait queue, or frees its reserved permit. The caller must hold l.mu.
func (l *ConcurrencyLimiter) release(t *Ticket) {
	if t.element != nil {
		l.waiting.Remove(t.element)
	}
	if t.reserved != nil {
		t.reserved.Stop()
		l.reserved--
	}
	t.ready = nil
	t.element = nil
	t.reserved = nil
}

// advance gives the free permits to those in the wait queue. The caller must hold l.mu.
func (l *ConcurrencyLimiter) advance() {
	for l.waiting.Len() > 0 && !l.full() {
		t := l.waiting.Remove(l.waiting.Front()).(*Ticket)
		t.element = nil
		if wanted := t.ready(); wanted {
			l.reserved++
			t.reserved = time.AfterFunc(targetLatency, func() { l.expire(t) })
		}
	}
}

// expire frees the reserved permit of t. It may be late, and must then leave t in the wait queue.
func (l *ConcurrencyLimiter) expire(t *Ticket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t.reserved != nil {
		l.release(t)
		l.advance()
	}
}
