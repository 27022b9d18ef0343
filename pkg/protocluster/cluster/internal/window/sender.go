package window

import (
	"container/list"
	"iter"
	"maps"
)

// Limits bounds what a [Sender] holds. Sizes are in the unit of the sizes that are passed to [Sender.Add].
type Limits struct {
	Queue     int // a queue of this size admits no more
	Pool      int // a pool of this size admits no more, and one of half this size admits only to short queues
	QueueCost int // what a queue counts for in its pool, besides its messages
	Batch     int // only a batch with a single message may be larger
	Flight    int // no batch is made while those for its host add up to this size
}

// A Destination says where a new queue begins. The queues with equal destinations form a pool, which they stay in unless they are
// failing. A kind that is stalled or a host that is unreachable therefore can't use up the room of others.
type Destination struct {
	Kind      string
	Forwarded bool   // the messages were left behind by a move, for which the others may be waiting
	Host      string // empty if it is unknown, which makes the queue an unrouted queue

	failing bool // see Sender.MarkFailing
}

// A Sender holds messages of type M for grains of type K, until their hosts have taken them.
type Sender[K comparable, M any] struct {
	limits Limits
	queues map[K]*queue[K, M]          // none is empty
	hosts  map[string]*hostState[K, M] // by host
	pools  map[Destination]*pool       // none is empty
	seq    uint64                      // of the latest message

	waiting map[position[K]]*list.List // of *Waiter[K]; none is empty
	changed []position[K]              // those that have waiters, and may have got room since the last Wake
}

type pool struct {
	key  Destination
	size int
}

// queue holds the unconfirmed messages for one grain.
type queue[K comparable, M any] struct {
	grain   K
	pool    *pool
	entries []entry[M]
	size    int

	host     *hostState[K, M] // nil while the queue is an unrouted queue
	listed   *hostState[K, M] // the host that has the queue in its ready list, if any
	inFlight int              // how many entries are in batches; they are the first ones, unless refusal is set
	refusal  error            // set from a refusal until the queue is routed again; no entry joins a batch meanwhile
	refusals int              // since a message was last taken
	full     bool             // the last news is that the grain has no room, so no message is admitted
	// credit limits inFlight once the grain has been full, and is zero until then. It starts at one and grows by the messages
	// that are taken, like TCP's slow start, so the host refuses hardly more than it takes.
	credit int
	// overdrafts is the number of entries that may exceed the grain's limits. Each message that is added as an overdraft gives that
	// right to the first entry without it, so the messages keep their order. It is at most len(entries).
	overdrafts int
}

type entry[M any] struct {
	message M
	size    int
	seq     uint64
}

// A Report lists the effects of an ack, of abandoning a session, or of dropping a queue.
type Report[K comparable, M any] struct {
	Advanced []K           // the grains whose queues have become shorter
	Emptied  []K           // those of them whose queues are gone, once each
	Unrouted []Unrouted[K] // each needs a call of [Sender.Route] or [Sender.Drop]
	Rejected []Rejection[M]
	Unknown  []M // given up, because the host may have taken them
}

// An Unrouted is a queue without a host.
type Unrouted[K comparable] struct {
	Grain    K
	Refusal  error // nil if its session was abandoned
	Refusals int   // in a row
}

// A Rejection is a message that no host has taken, or ever will.
type Rejection[M any] struct {
	Message M
	Err     error
}

// NewSender returns a sender that holds nothing.
func NewSender[K comparable, M any](limits Limits) *Sender[K, M] {
	return &Sender[K, M]{limits: limits, queues: make(map[K]*queue[K, M]), hosts: make(map[string]*hostState[K, M]),
		pools: make(map[Destination]*pool), waiting: make(map[position[K]]*list.List)}
}

// Add appends m to the queue of its grain, whatever the limits are.
// Add reports whether it has opened that queue, and returns the queue's host, which is empty for an unrouted queue.
func (s *Sender[K, M]) Add(c Request[K], m M) (opened bool, host string) {
	q := s.queues[c.Grain]
	if opened = q == nil; opened {
		q = s.open(c.Grain, c.To)
	}

	s.seq++
	q.entries = append(q.entries, entry[M]{m, c.Size, s.seq})
	q.size += c.Size
	q.pool.size += c.Size
	if c.Overdraft {
		q.overdrafts++
	}

	if q.host == nil {
		return opened, ""
	}
	q.host.list(q)
	return opened, q.host.host
}

func (s *Sender[K, M]) open(grain K, to Destination) *queue[K, M] {
	q := &queue[K, M]{grain: grain}
	s.joinPool(q, to)
	if to.Host != "" {
		q.host = s.stateOf(to.Host)
	}
	s.queues[grain] = q
	return q
}

func (s *Sender[K, M]) joinPool(q *queue[K, M], to Destination) {
	if s.pools[to] == nil {
		s.pools[to] = &pool{key: to}
	}
	q.pool = s.pools[to]
	q.pool.size += q.size + s.limits.QueueCost
}

func (s *Sender[K, M]) leavePool(q *queue[K, M]) {
	q.pool.size -= q.size + s.limits.QueueCost
	if q.pool.size == 0 {
		delete(s.pools, q.pool.key)
	}
}

// remove removes the first n entries of q, and q itself if that leaves none.
func (s *Sender[K, M]) remove(q *queue[K, M], n int, report *Report[K, M]) {
	report.Advanced = append(report.Advanced, q.grain)
	s.noteRoom(q)
	q.overdrafts = max(q.overdrafts-n, 0)
	for _, e := range q.entries[:n] {
		q.size -= e.size
		q.pool.size -= e.size
	}
	clear(q.entries[:n])
	if q.entries = q.entries[n:]; len(q.entries) > 0 {
		return
	}

	report.Emptied = append(report.Emptied, q.grain)
	delete(s.queues, q.grain)
	s.leavePool(q)
}

// Route gives a host to the unrouted queue of grain.
func (s *Sender[K, M]) Route(grain K, host string) {
	q := s.queues[grain]
	q.host, q.refusal = s.stateOf(host), nil
	q.host.list(q)
}

// Drop removes the unrouted queue of grain, and reports its messages as rejected for the given reason.
func (s *Sender[K, M]) Drop(grain K, why error) (report Report[K, M]) {
	q := s.queues[grain]
	for _, e := range q.entries {
		report.Rejected = append(report.Rejected, Rejection[M]{e.message, why})
	}
	s.remove(q, len(q.entries), &report)
	return report
}

// Seq returns the present moment in the sequence of added messages.
func (s *Sender[K, M]) Seq() uint64 { return s.seq }

// HasUnacked reports whether the sender still has a message for grain that was added before mark was taken.
func (s *Sender[K, M]) HasUnacked(grain K, mark uint64) bool {
	q := s.queues[grain]
	return q != nil && q.entries[0].seq <= mark
}

// Grains yields the grains for which the sender holds messages.
func (s *Sender[K, M]) Grains() iter.Seq[K] { return maps.Keys(s.queues) }

// Len returns the number of grains for which the sender holds messages.
func (s *Sender[K, M]) Len() int { return len(s.queues) }
