package window

import (
	"container/list"
	"iter"
	"maps"
)

// A Sender holds messages of type M for grains of type K until their hosts have taken them, so that a message can be sent again after
// a broken connection, or follow its grain to another host. Each node has one, which package oneway drives under a mutex:
//
//  1. A call of cluster.Send checks [Sender.HasRoom], and passes its message to [Sender.Add].
//  2. The goroutine for the grain's host gets a batch from [Sender.Next], and sends it.
//  3. That goroutine passes the host's ack to [Sender.Confirm], and acts on the resulting [Report].
type Sender[K comparable, M any] struct {
	limits Limits
	queues map[K]*queue[K, M]          // by grain; none is empty
	hosts  map[string]*hostState[K, M] // by address
	pools  map[Destination]*pool       // none is empty
	seq    uint64                      // the sequence number of the latest message, counted across all queues

	arrivals uint64                    // the number of calls of Wait
	waiting  map[waitKey[K]]*list.List // lists of *Waiter[K], oldest first; none is empty
	changed  []waitKey[K]              // the lists whose first waiter may have got room since the last Wake
}

// Limits bounds what a [Sender] holds. Sizes are in the unit of [Request.Size].
type Limits struct {
	Queue     int // a queue of this size admits no more messages
	Pool      int // a pool of this size admits no new queue; from half of this size on, only its short queues may grow
	QueueCost int // the size that a queue adds to its pool, besides that of its messages
	Batch     int // the size of a batch; only one with a single message may be larger
	Flight    int // no new batch is made for a host whose unacknowledged batches add up to this size
}

// A Destination says where the messages of a new queue are going. It selects the queue's first host, and its pool.
type Destination struct {
	Kind      string
	Forwarded bool   // a move has left the messages behind; they need room of their own, because newer messages may be waiting for them
	Host      string // empty if the host is unknown, in which case the queue begins unrouted

	failing bool // see Sender.MarkFailing
}

// A pool is the memory that the queues with one destination share. A stalled kind or an unreachable host therefore fills only its own
// pools. A queue stays in its first pool even if its host changes, unless [Sender.MarkFailing] moves it.
type pool struct {
	key  Destination
	size int // the sum of Limits.charge for its queues
}

// queue holds the unconfirmed messages for one grain.
type queue[K comparable, M any] struct {
	grain   K
	pool    *pool
	entries []entry[M] // oldest first
	size    int        // the sum of their sizes

	host     *hostState[K, M] // nil while the queue is unrouted
	listed   *hostState[K, M] // the host that has the queue in its ready list, if any
	inFlight int              // how many entries are in batches; they are the first ones, unless refusal is set
	refusal  error            // set from a refusal until the queue is routed again; no entry joins a batch meanwhile
	refusals int              // the number of refusals since a host last took a message
	full     bool             // the latest ack has said that the grain is full, so the queue admits no messages

	// credit limits inFlight once the grain has been full, and is zero until then. It starts at one and grows by the messages
	// that are taken, like TCP's slow start, so the host refuses hardly more than it takes.
	credit int

	// overdrafts is how many entries at the front may exceed the grain's limits on its host. If the queue holds a and b, and c is added
	// as an overdraft, a gets that right, because c must not overtake a. The count is at most len(entries).
	overdrafts int
}

// An entry is one message in a queue.
type entry[M any] struct {
	message M
	size    int
	seq     uint64
}

// A Report tells package oneway what has changed by an ack, by the end of a session, or by dropping a queue.
type Report[K comparable, M any] struct {
	Advanced []K            // the grains whose queues have become shorter
	Emptied  []K            // the grains whose queues have become empty and are gone, once each
	Unrouted []Unrouted[K]  // the queues that have lost their hosts; each needs a call of [Sender.Route] or [Sender.Drop]
	Rejected []Rejection[M] // the messages that will never be delivered
	Unknown  []M            // the messages that a host may have taken; they are given up, because a repeat could deliver them twice
}

// An Unrouted describes a queue that has no host.
type Unrouted[K comparable] struct {
	Grain    K
	Refusal  error // why its last host has refused it; nil if it has only lost its session
	Refusals int   // the number of refusals in a row
}

// A Rejection is a message that no host has taken, or ever will.
type Rejection[M any] struct {
	Message M
	Err     error
}

// NewSender returns a sender that holds nothing.
func NewSender[K comparable, M any](limits Limits) *Sender[K, M] {
	return &Sender[K, M]{
		limits:  limits,
		queues:  make(map[K]*queue[K, M]),
		hosts:   make(map[string]*hostState[K, M]),
		pools:   make(map[Destination]*pool),
		waiting: make(map[waitKey[K]]*list.List),
	}
}

// Add appends m, which r describes, to the queue of its grain. It ignores the limits, which the caller has checked.
// It reports whether the queue is new, and returns the address of the queue's host, or "" if the queue is unrouted.
func (s *Sender[K, M]) Add(r Request[K], m M) (opened bool, host string) {
	q := s.queues[r.Grain]
	opened = q == nil
	if opened {
		q = s.open(r.Grain, r.To)
	}

	s.seq++
	q.entries = append(q.entries, entry[M]{m, r.Size, s.seq})
	s.resize(q, q.size+r.Size)
	if r.Overdraft {
		q.overdrafts++
	}

	if q.host == nil {
		return opened, ""
	}
	q.host.markReady(q)
	return opened, q.host.address
}

// open creates an empty queue for grain.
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
	q.pool.size += s.limits.charge(q.size)
}

// resize sets the size of q, and updates that of its pool.
func (s *Sender[K, M]) resize(q *queue[K, M], size int) {
	q.pool.size += s.limits.charge(size) - s.limits.charge(q.size)
	q.size = size
}

func (s *Sender[K, M]) leavePool(q *queue[K, M]) {
	q.pool.size -= s.limits.charge(q.size)
	if q.pool.size == 0 {
		delete(s.pools, q.pool.key)
	}
}

// remove removes the first n entries of q, and q itself if that leaves none. It adds both changes to report.
func (s *Sender[K, M]) remove(q *queue[K, M], n int, report *Report[K, M]) {
	report.Advanced = append(report.Advanced, q.grain)
	s.noteRoom(q)
	q.overdrafts = max(q.overdrafts-n, 0)
	for _, e := range q.entries[:n] {
		s.resize(q, q.size-e.size)
	}
	clear(q.entries[:n])
	q.entries = q.entries[n:]
	if len(q.entries) > 0 {
		return
	}

	report.Emptied = append(report.Emptied, q.grain)
	delete(s.queues, q.grain)
	s.leavePool(q)
}

// Route gives a host to the unrouted queue of grain.
func (s *Sender[K, M]) Route(grain K, host string) {
	q := s.queues[grain]
	q.host = s.stateOf(host)
	q.refusal = nil
	q.host.markReady(q)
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

// Seq returns the sequence number of the latest message. A caller that must wait for the messages so far, but not for later ones,
// passes it to [Sender.HasUnacked].
func (s *Sender[K, M]) Seq() uint64 { return s.seq }

// HasUnacked reports whether the sender still has a message for grain whose sequence number is at most seq.
func (s *Sender[K, M]) HasUnacked(grain K, seq uint64) bool {
	q := s.queues[grain]
	return q != nil && q.entries[0].seq <= seq
}

// Grains yields the grains for which the sender holds messages.
func (s *Sender[K, M]) Grains() iter.Seq[K] { return maps.Keys(s.queues) }

// Len returns the number of grains for which the sender holds messages.
func (s *Sender[K, M]) Len() int { return len(s.queues) }
