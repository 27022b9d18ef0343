package window

import "container/list"

// This file bounds the memory of a [Sender]. Before package oneway adds a message, it asks [Sender.HasRoom]. If there is no room, the
// goroutine that called cluster.Send becomes a [Waiter], and waiters are admitted in order as acks make room.
//
// Room is limited at two levels. Each grain's messages are in a queue, which Limits.Queue bounds. The queues with one [Destination], such
// as those for one kind on one host, form a pool, which Limits.Pool bounds; see Limits.charge. The first message for a grain needs
// room in the pool, and a further one needs room in the grain's queue.

// A Request describes a message that needs room.
type Request[K comparable] struct {
	Grain K
	To    Destination // matters only if the grain has no queue yet
	Size  int

	// Overdraft is set if the message is added although there is no room, so that full grains don't wait for each other forever. The
	// grain's host then takes one message beyond its own limits too.
	Overdraft bool

	// Unsaved is the size of the messages that the sending handler has already sent to the grain, but that are not in the queue yet,
	// because they wait for the handler's state to be saved. They count toward the queue's limit, but for at most half of it. They can't
	// leave while the handler is blocked, so if they could fill the queue by themselves, the handler would wait forever.
	Unsaved int
}

// HasRoom reports whether r may be added now: it fits, and no waiter for the same room is ahead of it.
func (s *Sender[K, M]) HasRoom(r Request[K]) bool {
	othersWait := len(s.waiting) > 0 && s.waiting[s.waitKeyOf(r)] != nil
	return !othersWait && s.fits(r)
}

// fits reports whether the limits allow r. The size of r itself doesn't count, so a message of any size fits sooner or later.
func (s *Sender[K, M]) fits(r Request[K]) bool {
	q := s.queues[r.Grain]
	if q == nil {
		return s.poolSize(r.To) < s.limits.Pool
	}
	if q.full { // the host's latest ack has said that the grain is full
		return false
	}
	limit := s.limits.queueLimit(q.pool.size)
	return q.size+min(r.Unsaved, limit/2) < limit
}

// IsOverdrawn reports whether the queue of grain has an overdraft that the host has not taken yet.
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

// Once a pool is half full, each of its queues may hold 1/shareParts of the room that is left until the pool is three quarters full.
const shareParts = 64

// queueLimit returns the size below which a queue may grow, in a pool of the given size. The limit shrinks as the pool fills, so that
// grains that are full leave room for those that keep up. With a Queue of 4 MiB and a Pool of 64 MiB, it is:
//
//   - 4 MiB while the pool holds less than 32 MiB.
//   - 256 KiB at 32 MiB, falling to zero at 48 MiB.
//   - Below zero after that, which keeps the last quarter for the first messages of new queues.
func (l Limits) queueLimit(poolSize int) int {
	if poolSize < l.Pool/2 {
		return l.Queue
	}
	return min((l.Pool*3/4-poolSize)/shareParts, l.Queue)
}

// charge returns what a queue of the given size counts toward its pool. Handlers that wait for their saves all find the same room, so
// together they can take a queue far beyond its limit. That must not leave the pool's other grains without room.
func (l Limits) charge(queueSize int) int { return l.QueueCost + min(queueSize, 2*l.Queue) }

// MarkFailing is called when grain has failed to start. It moves the grain's queue to a separate pool for all such grains of its kind. The
// queue may stay for a long time, and would otherwise take room from healthy grains.
func (s *Sender[K, M]) MarkFailing(grain K) {
	q := s.queues[grain]
	s.noteRoom(q) // its old pool is about to get room
	s.leavePool(q)
	s.joinPool(q, Destination{Kind: q.pool.key.Kind, failing: true})
}

// Failing returns the size of the pool to which MarkFailing moves the queues of kind.
func (s *Sender[K, M]) Failing(kind string) int {
	return s.poolSize(Destination{Kind: kind, failing: true})
}

// A Waiter is a request that has found no room, and whose caller is blocked.
type Waiter[K comparable] struct {
	Request[K]
	// Admit is called by [Sender.Wake] once there is room, unless the waiter is canceled first. It may call Add.
	Admit func()

	arrival uint64        // Sender.arrivals when it began to wait
	key     waitKey[K]    // names the list that the waiter is in
	element *list.Element // its place in that list; nil unless it is waiting
}

// A waitKey names what a waiter needs room in: a pool, if that is too full for a new queue, and otherwise the queue of a grain.
// Each key has its own list of waiters, so those for a full grain don't delay those for other grains.
type waitKey[K comparable] struct {
	grain  K           // unless isPool is set
	pool   Destination // if isPool is set
	isPool bool
}

func (s *Sender[K, M]) waitKeyOf(r Request[K]) waitKey[K] {
	if s.queues[r.Grain] == nil && s.poolSize(r.To) >= s.limits.Pool {
		return waitKey[K]{pool: r.To, isPool: true}
	}
	return waitKey[K]{grain: r.Grain}
}

// Wait puts w behind the earlier waiters for the same room. It doesn't block.
func (s *Sender[K, M]) Wait(w *Waiter[K]) {
	s.arrivals++
	w.arrival = s.arrivals
	s.enqueue(w)
}

// enqueue adds w to the list for the room that it needs now. If it comes from another list, it goes ahead of those that arrived after it.
func (s *Sender[K, M]) enqueue(w *Waiter[K]) {
	w.key = s.waitKeyOf(w.Request)
	if s.waiting[w.key] == nil {
		s.waiting[w.key] = list.New()
	}

	waiters := s.waiting[w.key]
	for e := waiters.Back(); e != nil; e = e.Prev() {
		if e.Value.(*Waiter[K]).arrival < w.arrival {
			w.element = waiters.InsertAfter(w, e)
			return
		}
	}
	w.element = waiters.PushFront(w)
}

// Cancel ends the wait of w, and reports whether it was still waiting.
func (s *Sender[K, M]) Cancel(w *Waiter[K]) bool {
	if w.element == nil {
		return false
	}
	s.dequeue(w)
	s.noteChange(w.key) // the waiter behind w may fit
	return true
}

func (s *Sender[K, M]) dequeue(w *Waiter[K]) {
	waiters := s.waiting[w.key]
	waiters.Remove(w.element)
	w.element = nil
	if waiters.Len() == 0 {
		delete(s.waiting, w.key)
	}
}

// Wake admits the waiters that now have room. Call it after any other method that changes the sender, except for Add and Next.
// It visits only the lists that have changed, and stops at the first waiter in each that must stay, so it is cheap with many waiters,
// unless a full pool makes them move between lists.
func (s *Sender[K, M]) Wake() {
	for len(s.changed) > 0 {
		key := s.changed[0]
		s.changed = s.changed[1:]
		s.wakeList(key)
	}
}

// wakeList admits waiters from the front of one list. It moves those that now need other room to another list. For example, once the
// first waiter for a pool has opened a queue for its grain, a second one for the same grain needs room in that queue.
func (s *Sender[K, M]) wakeList(key waitKey[K]) {
	for s.waiting[key] != nil {
		w := s.waiting[key].Front().Value.(*Waiter[K])
		fits := s.fits(w.Request)
		if !fits && s.waitKeyOf(w.Request) == key { // it still needs room here, so it stays first in this list
			return
		}

		s.dequeue(w)
		if fits {
			w.Admit()
		} else {
			s.enqueue(w) // in another list
		}
	}
}

// noteRoom tells the next Wake that q and its pool may have got room. The pool's waiters come first. Otherwise a busy grain, whose
// queue has just emptied, would take the pool's room again before any other grain could.
func (s *Sender[K, M]) noteRoom(q *queue[K, M]) {
	s.noteChange(waitKey[K]{pool: q.pool.key, isPool: true})
	s.noteChange(waitKey[K]{grain: q.grain})
}

// noteChange makes the next Wake visit the list of key, if it has waiters.
func (s *Sender[K, M]) noteChange(key waitKey[K]) {
	if len(s.waiting) > 0 && s.waiting[key] != nil {
		s.changed = append(s.changed, key)
	}
}
