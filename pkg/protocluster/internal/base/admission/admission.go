// Package admission decides which requests to reject when a queue that many actors share, such as
// that of the workers or of a store, grows faster than it drains.
//
// A request is rejected if the wait in front of it would outlast its deadline. The wait is the
// length of the queue times its recent pace, and counts only as far as entries have really been
// delayed. A request may wait several times, though, and estimates can be wrong. If work is being wasted
// on requests that then miss their deadlines, the queue therefore sets itself a lower limit, which it
// adjusts as TCP does its window; see Jacobson, "Congestion Avoidance and Control", SIGCOMM 1988.
//
// gauge.go measures a queue, limit.go adjusts its limit, and store.go has the queues of a store.
package admission

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"
)

// A queue rejects nothing unless it has minLength entries, and one has recently stayed for minStay.
const (
	minLength = 16
	minStay   = 20 * time.Millisecond
)

// doubtLead is like Queue.Lead for holding a request back, which does no harm if the estimate is wrong. At ten
// times the capacity, that must begin when the delay is a tenth of what is acceptable.
const doubtLead = 16

// settled is the number of entries in a span from which the pace is that of full batches.
const settled = 256

// A Queue is one shared queue. Set its exported fields before first use. Its methods are safe
// for concurrent use.
type Queue struct {
	// Length returns the number of entries.
	Length func() int
	// Lead is how many times longer than the observed delay the estimated wait may be, for a request to be
	// rejected. It must exceed 1 if an entry cannot be rejected once it is in the queue.
	Lead int
	// Floor is the lowest limit on the wait.
	Floor time.Duration
	// Timeout is the time after which an entry fails whatever its request's deadline. Zero means none.
	Timeout time.Duration

	delayed atomic.Bool

	mu    sync.Mutex
	gauge gauge
	limit limit

	freshest   time.Duration // the most time that a nested request has had left recently
	freshestAt time.Time
}

// A Request is what the decision depends on.
type Request struct {
	Left   time.Duration // until its deadline
	Ahead  int           // entries that will join the queue before it does
	Begun  bool          // work has already been done for it, which a rejection would waste
	Nested bool          // a handler has made it
	Passed bool          // it has reached the head of the queue
}

// Resume records that an entry has arrived at the empty queue.
func (q *Queue) Resume(now time.Time) {
	q.mu.Lock()
	defer q.unlock(now)
	q.gauge.resume(now)
}

// Served records that n entries have left the queue. The last of them had the given place in line when it
// arrived, counting from 1.
func (q *Queue) Served(now time.Time, n, place int, stayed time.Duration) {
	q.mu.Lock()
	defer q.unlock(now)
	q.gauge.served(now, n, place, stayed)
}

// TimedOut records that an entry has given up. Unless the queue was long, that is not a sign of overload.
func (q *Queue) TimedOut(now time.Time, place int, stayed time.Duration) {
	if place > minLength {
		q.mu.Lock()
		defer q.unlock(now)
		q.gauge.stayed(now, stayed)
		q.miss(now)
	}
}

// Missed records that a request has missed its deadline after it was admitted.
func (q *Queue) Missed() {
	if q.Delayed() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.miss(time.Now())
	}
}

func (q *Queue) miss(now time.Time) {
	observed := q.gauge.observed(now)
	q.limit.miss(now, max(observed, q.proven(q.Length(), observed, q.Lead)), q.gauge.latency+q.Floor, cmp.Or(q.Timeout, time.Minute))
}

// unlock publishes the measurements and unlocks q.mu.
func (q *Queue) unlock(now time.Time) {
	if delayed := q.gauge.longest() >= minStay || q.limit.active(now); delayed != q.delayed.Load() {
		q.delayed.Store(delayed)
	}
	q.mu.Unlock()
}

// Delayed reports whether entries have recently had to wait. If not, the queue admits every request.
// It costs one atomic load.
func (q *Queue) Delayed() bool { return q.delayed.Load() }

// Exceeds reports whether a new entry seems likely to wait for others for longer than d, judging only by
// those that have left.
func (q *Queue) Exceeds(d time.Duration) bool {
	length := q.Length()
	q.mu.Lock()
	defer q.mu.Unlock()
	length -= q.gauge.stuck
	return length >= minLength && q.proven(length, q.gauge.longest(), doubtLead) > q.gauge.latency+d
}

// Doubts reports whether a request with the given time left seems likely to be too late. Waiting outside the
// queue is then safer. Under sustained overload it returns false, since Admit is certain enough.
func (q *Queue) Doubts(left time.Duration) bool {
	length, now := q.Length(), time.Now()
	q.mu.Lock()
	defer q.mu.Unlock()
	length -= q.gauge.stuck
	observed := q.gauge.observed(now)
	return length >= minLength && !q.limit.active(now) && q.proven(length, observed, doubtLead) > max(min(left, q.Timeout*3/4), 2*observed)
}

// proven returns as much of the estimated stay behind length entries as an observed one supports.
func (q *Queue) proven(length int, observed time.Duration, lead int) time.Duration {
	latency := min(q.gauge.latency, observed)
	return min(q.gauge.estimate(length), latency+time.Duration(lead)*(observed-latency))
}

// Admit reports whether r should run, and returns how long a new entry is expected to stay.
func (q *Queue) Admit(r Request) (wait time.Duration, ok bool) {
	length, now := q.Length(), time.Now()
	q.mu.Lock()
	defer q.unlock(now)
	if length == 0 { // it is idle, not stalled
		q.gauge.resume(now)
	}
	length = max(length+r.Ahead-q.gauge.stuck, 0)
	observed, stalled := q.gauge.observed(now), now.Sub(q.gauge.moved)
	wait = q.proven(length, observed, q.leadFor(r))
	late, continues := r.isLate(wait, observed), r.Nested && q.continues(now, r, wait)
	invested, weighed := r.Begun || r.Passed || continues, max(q.gauge.estimate(length), stalled)
	if continues {
		weighed /= 2
	}
	switch {
	case length > 0 && !invested && q.limit.active(now) && r.Left < min(observed, 2*wait):
		return wait, false // it has used up its time in a mailbox, and a fresher request can take its place
	case length < minLength:
	case late && invested, q.nearsTimeout(stalled), r.Ahead == 0 && q.nearsTimeout(wait):
		q.miss(now)
		return wait, false
	case late, !r.Begun && q.limit.rejects(now, weighed):
		return wait, false
	}
	q.limit.admit(now, min(weighed, r.Left))
	return wait, true
}

// leadFor returns the lead that applies to r. A start cannot be held back, so it is rejected earlier, but
// only once the pace has settled.
func (q *Queue) leadFor(r Request) int {
	if r.Ahead > 0 && q.gauge.outflows[1].entries >= settled {
		return doubtLead
	}
	return q.Lead
}

func (q *Queue) nearsTimeout(wait time.Duration) bool { return q.Timeout > 0 && wait > q.Timeout*3/4 }

// isLate reports whether r cannot afford the expected wait, of which a part has been observed.
func (r Request) isLate(wait, observed time.Duration) bool {
	switch {
	case r.Passed:
		return wait/4 > r.Left // the handler and the reply also compete for the resource
	case r.Begun:
		return wait > r.Left
	}
	return wait+max(wait-observed, 0)/4 > r.Left // the margin is for an error in the estimate
}

// continues reports whether the nested request r seems to belong to work that has waited in the queue before.
// A handler's first call to a stored actor is new work for the store, but its second has less time left.
func (q *Queue) continues(now time.Time, r Request, wait time.Duration) bool {
	if r.Left >= q.freshest || now.Sub(q.freshestAt) > period {
		q.freshest, q.freshestAt = r.Left, now
	}
	return r.Passed || r.Left < q.freshest-wait/4
}
