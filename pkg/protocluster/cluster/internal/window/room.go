package window

import "container/list"

// This file decides which messages a [Sender] has room for, and keeps the others' senders waiting in order.

// A Claim describes a message that needs room.
type Claim[K comparable] struct {
	Grain K
	To    Destination // matters only if the grain has no queue
	Size  int

	InCycle bool // its sender may use the grain's reserve
	// Unsaved is the size of its sender's earlier messages for the grain, which have found room but have yet to be added. They
	// count for up to half of the grain's share, because they can't leave while their sender waits.
	Unsaved int
}

// A Fit says whether there is room for a message.
type Fit uint8

// The results of [Sender.Fit].
const (
	NoRoom Fit = iota
	InRoom
	InReserve // beyond the limits; only a claim with InCycle gets it
)

// Fit returns whether there is room for c, behind any waiters.
func (s *Sender[K, M]) Fit(c Claim[K]) Fit {
	if len(s.waiting) > 0 && !c.InCycle && s.waiting[s.placeOf(c)] != nil {
		return NoRoom
	}
	return s.fit(c)
}

func (s *Sender[K, M]) fit(c Claim[K]) Fit {
	var pool, pushed int
	var hasRoom bool
	if q := s.queues[c.Grain]; q == nil {
		pool = s.poolSize(c.To)
		hasRoom = pool < s.limits.Pool
	} else {
		pool, pushed = q.pool.size, q.pushed
		share := s.limits.share(pool)
		hasRoom = !q.full && q.size+min(c.Unsaved, share/2) < share
	}

	switch {
	case hasRoom:
		return InRoom
	case c.InCycle && pushed*c.Size < s.limits.reserve(pool):
		return InReserve
	}
	return NoRoom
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

// reserve returns the size by which a queue may exceed its share in a pool of the given size. The pool may double that way.
func (l Limits) reserve(pool int) int { return min((2*l.Pool-pool)/shareParts, l.Batch) }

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
	Claim[K]
	// Admit is called once there is room, unless the waiter is canceled first. It may call Add.
	Admit func(Fit)

	place   place[K]
	element *list.Element // nil unless it is waiting
}

// A place is what a waiter needs room in: a pool, if that is too full for a new queue, and otherwise its grain. Waiters take turns
// in each place, so one for a full grain holds up no other.
type place[K comparable] struct {
	grain  K
	pool   Destination
	isPool bool
}

func (s *Sender[K, M]) placeOf(c Claim[K]) place[K] {
	if s.queues[c.Grain] == nil && s.poolSize(c.To) >= s.limits.Pool {
		return place[K]{pool: c.To, isPool: true}
	}
	return place[K]{grain: c.Grain}
}

// Wait makes w wait behind the earlier waiters. It goes ahead of them if they may be waiting for its sender.
func (s *Sender[K, M]) Wait(w *Waiter[K]) {
	w.place = s.placeOf(w.Claim)
	if s.waiting[w.place] == nil {
		s.waiting[w.place] = list.New()
	}

	if w.InCycle {
		w.element = s.waiting[w.place].PushFront(w)
		s.noteChange(w.place)
	} else {
		w.element = s.waiting[w.place].PushBack(w)
	}
}

// Cancel ends the wait of w, and reports whether it was still waiting.
func (s *Sender[K, M]) Cancel(w *Waiter[K]) bool {
	if w.element == nil {
		return false
	}
	s.dequeue(w)
	s.noteChange(w.place)
	return true
}

func (s *Sender[K, M]) dequeue(w *Waiter[K]) {
	waiters := s.waiting[w.place]
	waiters.Remove(w.element)
	w.element = nil
	if waiters.Len() == 0 {
		delete(s.waiting, w.place)
	}
}

// Wake admits the waiters that now have room. Call it after any other method that changes the sender, except for Add and Next.
// It looks at no more than one waiter in each place that it doesn't admit or move.
func (s *Sender[K, M]) Wake() {
	for len(s.changed) > 0 { // moving a waiter can add a place
		p := s.changed[0]
		s.changed = s.changed[1:]
		s.wakeAt(p)
	}
}

func (s *Sender[K, M]) wakeAt(p place[K]) {
	for s.waiting[p] != nil {
		w := s.waiting[p].Front().Value.(*Waiter[K])
		fit := s.fit(w.Claim)
		if fit == NoRoom && s.placeOf(w.Claim) == p {
			return
		}

		s.dequeue(w)
		if fit == NoRoom {
			s.Wait(w)
		} else {
			w.Admit(fit)
		}
	}
}

// noteRoom records that q and its pool may have got room. The pool comes first, so that a queue that has emptied waits its turn.
func (s *Sender[K, M]) noteRoom(q *queue[K, M]) {
	s.noteChange(place[K]{pool: q.pool.key, isPool: true})
	s.noteChange(place[K]{grain: q.grain})
}

func (s *Sender[K, M]) noteChange(p place[K]) {
	if len(s.waiting) > 0 && s.waiting[p] != nil {
		s.changed = append(s.changed, p)
	}
}
