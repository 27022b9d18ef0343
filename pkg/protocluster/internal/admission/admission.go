// Package admission decides which requests to reject when a queue that many actors share, such as
// that of the workers or of a store, grows faster than it drains.
//
// A request is rejected if the wait in front of it would outlast its deadline. The wait is the
// length of the queue times its recent pace, and counts only as far as entries have really been
// delayed. If many requests fail that test, the queue is overloaded, and is gradually shortened
// until they stop. The idea of a short queue under sustained overload is from Nichols and Jacobson,
// "Controlling Queue Delay", ACM Queue 2012.
package admission

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// A queue rejects nothing unless it has minLength entries, and one has recently stayed for minStay.
	minLength = 16
	minStay   = 20 * time.Millisecond
	// The estimates are based on the entries that have left in the current and the previous window.
	window = 200 * time.Millisecond
	// The throughput is that of the best of the last few spans in which entries have left.
	span, spans = 500 * time.Millisecond, 3
	// latencyWindow is how long the shortest stay counts as the latency.
	latencyWindow = 10 * time.Second
	// A queue is overloaded once minMissed requests in a period, and one in missedShare, were too late.
	// It recovers after a period without a rejection.
	period      = time.Second
	minMissed   = 8
	missedShare = 10
	// The longest wait that an overloaded queue accepts shrinks by one second in every easing seconds, so
	// that it keeps accepting most of what it can serve. If requests are too late after work has been done
	// for them, it also shrinks by one part in easing per window.
	easing = 8
)

// A Queue measures one shared queue. Set its exported fields before first use. Its methods are safe
// for concurrent use.
type Queue struct {
	// Length returns the number of entries.
	Length func() int
	// Lead is how many times longer than the observed delay the estimated wait may be. It must be high
	// if an entry cannot be rejected once it is in the queue.
	Lead int
	// Target is the wait to which the queue is held while it is overloaded.
	Target time.Duration
	// Timeout is the time after which an entry fails whatever its request's deadline. Zero means none.
	Timeout time.Duration

	delayed atomic.Bool

	mu                sync.Mutex
	began             time.Time // start of the current window
	current, previous sample
	moved             time.Time // when an entry last left, or arrived at the empty queue
	spanBegan         time.Time
	outflows          [spans]outflow // latest first
	latency           time.Duration  // the part of a stay that is not spent waiting for other entries
	latencyAt         time.Time      // when it was measured

	counted        time.Time // start of the current period
	judged, missed int
	overloaded     time.Time     // until when
	limit          time.Duration // the longest wait that it then accepts
	limitAt        time.Time     // when that was last lowered
	wasted         time.Time     // when it was last lowered because of wasted work
}

// A sample describes the entries that have left in one window.
type sample struct {
	places  int // sum of their places in line when they arrived
	stayed  time.Duration
	longest time.Duration
}

// An outflow is the entries that have left in one span, and the time that serving them took.
type outflow struct {
	entries int
	took    time.Duration
}

// A Request is what the decision depends on.
type Request struct {
	Left   time.Duration // until its deadline
	Ahead  int           // entries that will join the queue before it does
	Begun  bool          // work has already been done for it, which a rejection would waste
	Passed bool          // it has reached the head of the queue
}

// Resume records that an entry has arrived at the empty queue.
func (q *Queue) Resume(now time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if now.Sub(q.moved) > window {
		q.began, q.current, q.previous = now, sample{}, sample{}
		q.delayed.Store(false)
	}
	q.moved = now
}

// Served records that an entry has left the queue, given its place in line when it arrived. The first
// place is 1.
func (q *Queue) Served(now time.Time, place int, stayed time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if now.Sub(q.began) >= window {
		q.began, q.current, q.previous = now, sample{}, q.current
	}
	q.current = sample{q.current.places + place, q.current.stayed + stayed, max(q.current.longest, stayed)}
	if now.Sub(q.spanBegan) >= span {
		copy(q.outflows[1:], q.outflows[:])
		q.spanBegan, q.outflows[0] = now, outflow{}
	}
	q.outflows[0] = outflow{q.outflows[0].entries + 1, q.outflows[0].took + now.Sub(q.moved)}
	q.moved = now
	if place <= minLength && (stayed <= q.latency || now.Sub(q.latencyAt) > latencyWindow) {
		q.latency, q.latencyAt = stayed, now
	}
	if delayed := q.longest() >= minStay; delayed != q.delayed.Load() {
		q.delayed.Store(delayed)
	}
}

// Delayed reports whether entries have recently had to wait. If not, the queue admits every request.
// It costs one atomic load.
func (q *Queue) Delayed() bool { return q.delayed.Load() }

// Wait returns how long a new entry is expected to stay, judging only by those that have been served.
func (q *Queue) Wait() time.Duration {
	length := q.Length()
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.proven(length, q.longest())
}

// longest returns the longest recent stay of an entry.
func (q *Queue) longest() time.Duration { return max(q.current.longest, q.previous.longest) }

// estimate returns the stay of an entry that finds length others in the queue. The pace is the time
// per place in line. Unlike a rate of departures, it is not distorted if entries leave in batches.
func (q *Queue) estimate(length int) time.Duration {
	pace := (q.current.stayed + q.previous.stayed) / time.Duration(max(1, q.current.places+q.previous.places))
	return time.Duration(length+1) * pace
}

// proven returns as much of the estimate as an observed stay supports. A pause inflates the pace, so the
// recent throughput must support it too.
func (q *Queue) proven(length int, observed time.Duration) time.Duration {
	latency, drained := min(q.latency, observed), time.Duration(math.MaxInt64)
	for _, o := range q.outflows {
		if o.entries > 0 {
			drained = min(drained, time.Duration(length)*(o.took/time.Duration(o.entries)))
		}
	}
	return min(q.estimate(length), latency+time.Duration(q.Lead)*(observed-latency), max(observed, drained))
}

// Admit reports whether r should run, and returns how long a new entry is expected to stay.
func (q *Queue) Admit(r Request) (wait time.Duration, ok bool) {
	length, now := q.Length()+r.Ahead, time.Now()
	q.mu.Lock()
	defer q.mu.Unlock()
	wait = q.proven(length, max(q.longest(), now.Sub(q.moved)))
	if length < minLength {
		q.count(now, false, wait)
		return wait, true
	}
	if q.Timeout > 0 {
		r.Left = min(r.Left, q.Timeout)
	}
	late := wait+max(wait-q.latency, 0)/3 > r.Left // the margin allows for an error in the estimate
	if r.Passed {
		late = wait/4 > r.Left // the handler and the reply also compete for the resource
	}
	q.count(now, late, wait)
	if !now.Before(q.overloaded) {
		return wait, !late
	}
	q.limit, q.limitAt = q.limit-now.Sub(q.limitAt)/easing, now
	if late && r.Begun && now.Sub(q.wasted) >= window {
		q.limit, q.wasted = q.limit-q.limit/easing, now
	}
	if q.limit = max(q.limit, q.latency+q.Target); late || q.estimate(length) > q.limit && !r.Begun {
		q.overloaded = now.Add(period)
		return wait, false
	}
	return wait, true
}

// count records a decision, and detects the beginning of an overload.
func (q *Queue) count(now time.Time, late bool, wait time.Duration) {
	if now.Sub(q.counted) >= period {
		q.counted, q.judged, q.missed = now, 0, 0
	}
	if q.judged++; !late {
		return
	}
	if q.missed++; q.missed >= minMissed && q.missed*missedShare >= q.judged && !now.Before(q.overloaded) {
		q.overloaded, q.limit, q.limitAt = now.Add(period), wait, now
	}
}
