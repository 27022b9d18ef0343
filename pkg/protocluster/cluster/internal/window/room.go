package window

import "container/list"

// This file decides which messages a [Sender] has room for, and keeps the others' senders waiting in order.

// A Request describes a message that needs room.
type Request[K comparable] struct {
	Grain K
	To    Destination // matters only if the grain has no queue
	Size  int

	Overdraft bool // it has no room, and lets one message exceed the grain's limits on its host too
	// Unsaved is the size of its sender's earlier messages for the grain, which have found room but have yet to be added. They
	// count for up to half of the grain's share, because they can't leave while their sender waits.
	Unsaved int
}

// HasRoom reports whether there is room for c, behind any waiters.
func (s *Sender[K, M]) HasRoom(c Request[K]) bool {
	othersWait := len(s.waiting) > 0 && s.waiting[s.positionOf(c)] != nil
	return !othersWait && s.fits(c)
}

func (s *Sender[K, M]) fits(c Request[K]) bool {
	q := s.queues[c.Grain]
	if q == nil {
		return s.poolSize(c.To) < s.limits.Pool
	}
	share := s.limits.share(q.pool.size)
	return !q.full && q.size+min(c.Unsaved, share/2) < share
}

// IsOverdrawn reports whether the host of grain has yet to take an overdraft.
func (s *Sender[K, M]) IsOverdrawn(grain K) bool {
	q := s.queues[grain]
	return q != nil && q.overdrafts > 0
}

func (s *Sender[K, M]) poolSize(to Destination) int {
	if p := s.pools[to]; p != nil {
		return p.size
	}
	return 0
}

// shareParts divides what is left of a crowded pool, so that grains that are full leave room for those that keep up.
const shareParts = 64

// share returns the size below which a queue may grow in a pool of the given size. In the pool's third quarter, that is a small part of
// what is left there. The last quarter is for the first messages of queues.
func (l Limits) share(pool int) int {
	if pool < l.Pool/2 {
		return l.Queue
	}
	return min((l.Pool*3/4-pool)/shareParts, l.Queue)
}

// MarkFailing moves the queue of grain, which can't start, to a pool for all such grains of its kind. It leaves its room to the others.
func (s *Sender[K, M]) MarkFailing(grain K) {
	q := s.queues[grain]
	s.noteRoom(q)
	s.leavePool(q)
	s.joinPool(q, Destination{Kind: q.pool.key.Kind, failing: true})
}

// Failing returns the size of that pool.
func (s *Sender[K, M]) Failing(kind string) int {
	return s.poolSize(Destination{Kind: kind, failing: true})
}

// A Waiter is a sender that has found no room.
type Waiter[K comparable] struct {
	Request[K]
	// Admit is called once there is room, unless the waiter is canceled first. It may call Add.
	Admit func()

	position position[K]
	element  *list.Element // nil unless it is waiting
}

// A position is what a waiter needs room in: a pool, if that is too full for a new queue, and otherwise its grain. Waiters take turns
// in each position, so one for a full grain holds up no other.
type position[K comparable] struct {
	grain  K
	pool   Destination
	isPool bool
}

func (s *Sender[K, M]) positionOf(c Request[K]) position[K] {
	if s.queues[c.Grain] == nil && s.poolSize(c.To) >= s.limits.Pool {
		return position[K]{pool: c.To, isPool: true}
	}
	return position[K]{grain: c.Grain}
}

// Wait makes w wait behind the earlier waiters.
func (s *Sender[K, M]) Wait(w *Waiter[K]) {
	w.position = s.positionOf(w.Request)
	if s.waiting[w.position] == nil {
		s.waiting[w.position] = list.New()
	}
	w.element = s.waiting[w.position].PushBack(w)
}

// Cancel ends the wait of w, and reports whether it was still waiting.
func (s *Sender[K, M]) Cancel(w *Waiter[K]) bool {
	if w.element == nil {
		return false
	}
	s.dequeue(w)
	s.noteChange(w.position)
	return true
}

func (s *Sender[K, M]) dequeue(w *Waiter[K]) {
	waiters := s.waiting[w.position]
	waiters.Remove(w.element)
	w.element = nil
	if waiters.Len() == 0 {
		delete(s.waiting, w.position)
	}
}

// Wake admits the waiters that now have room. Call it after any other method that changes the sender, except for Add and Next.
// It looks at no more than one waiter in each position that it doesn't admit or move.
func (s *Sender[K, M]) Wake() {
	for len(s.changed) > 0 { // moving a waiter can add a position
		p := s.changed[0]
		s.changed = s.changed[1:]
		s.wakeAt(p)
	}
}

func (s *Sender[K, M]) wakeAt(p position[K]) {
	for s.waiting[p] != nil {
		w := s.waiting[p].Front().Value.(*Waiter[K])
		fits := s.fits(w.Request)
		if !fits && s.positionOf(w.Request) == p {
			return
		}

		s.dequeue(w)
		if fits {
			w.Admit()
		} else {
			s.Wait(w)
		}
	}
}

// noteRoom records that q and its pool may have got room. The pool comes first, so that a queue that has emptied waits its turn.
func (s *Sender[K, M]) noteRoom(q *queue[K, M]) {
	s.noteChange(position[K]{pool: q.pool.key, isPool: true})
	s.noteChange(position[K]{grain: q.grain})
}

func (s *Sender[K, M]) noteChange(p position[K]) {
	if len(s.waiting) > 0 && s.waiting[p] != nil {
		s.changed = append(s.changed, p)
	}
}
