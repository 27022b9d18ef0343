// Package outputgate implements an output gate, which holds outgoing values until they may
// be sent. It holds the replies of an actor whose node may have lost its lease.
//
// Values are produced in steps; a step is the handling of one message. A value is sent
// when its step has ended and the [Gate] admits it. Values that are not admitted stay
// queued until [Queue.Release] succeeds. Values are sent in order, except that one added
// after its step has ended may overtake values of that step that are being sent.
package outputgate

import (
	"math"
	"slices"
	"sync"
)

// A Gate decides whether held values may be sent, and sends or drops them. Its methods
// are called concurrently, without locks held, and must not block.
type Gate[T any] interface {
	Admit() bool
	Send(v T)
	Drop(v T)
}

// A Queue holds values until they may be sent. The zero value is an empty queue. Put may
// be called from any goroutine, and the other methods only from the goroutine that runs
// the steps. Every call must pass the same Gate.
//
// Most steps produce one value, so the Queue stores one inline and allocates the rest.
// Keeping it small reduces cache misses when there are many queues.
type Queue[T any] struct {
	mu    sync.Mutex
	ended uint64   // twice the last finished step, plus 1 while own is in use
	own   T        // the current step's value, if it is the only one held
	rest  *rest[T] // all held values, if own is not enough
}

// over is the step number that marks a closed queue.
const over = math.MaxUint64 >> 1

// rest holds multiple values, or values that were not admitted.
type rest[T any] struct {
	kept  []T
	ready int    // kept[:ready] wait only for the Gate; the others for their step to end
	again uint64 // an earlier step that was reopened, or 0
	asked uint   // number of calls to release
	busy  bool   // a goroutine is consulting the Gate or sending
}

// Put adds v, which was produced in step. Steps are positive and increasing. If the step
// has already ended, Put tries to send v immediately.
func (q *Queue[T]) Put(k Gate[T], step uint64, v T) {
	q.mu.Lock()
	open := step > q.ended>>1
	if open && q.rest == nil && !q.keepsOwn() {
		q.own = v
		q.ended++
		q.mu.Unlock()
		return
	}
	r := q.spill()
	if open || step == r.again {
		r.kept = append(r.kept, v)
		q.mu.Unlock()
		return
	}
	r.kept = slices.Insert(r.kept, r.ready, v)
	r.ready++
	q.release(k)
}

// spill switches to the storage for multiple values. The caller must hold q.mu, as for
// all unexported methods.
func (q *Queue[T]) spill() *rest[T] {
	if q.rest == nil {
		q.rest = new(rest[T])
		if q.keepsOwn() {
			q.rest.kept = []T{q.take()}
		}
	}
	return q.rest
}

func (q *Queue[T]) keepsOwn() bool { return q.ended&1 == 1 }

// take removes and returns the inline value.
func (q *Queue[T]) take() T {
	v, none := q.own, *new(T)
	q.own = none
	q.ended--
	return v
}

// Reopen resumes a finished step during the current one. Both end together.
func (q *Queue[T]) Reopen(step uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.spill().again = step
}

// End ends step and sends its values. It returns false if the Gate does not admit them.
func (q *Queue[T]) End(k Gate[T], step uint64) bool {
	q.mu.Lock()
	if q.rest != nil {
		q.end(step)
		return q.release(k)
	}
	own := q.keepsOwn()
	var v T
	if own {
		v = q.take()
	}
	q.end(step)
	q.mu.Unlock()
	if !own {
		return true
	}
	if k.Admit() {
		k.Send(v)
		return true
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.ended>>1 == over {
		return false
	}
	r, at := q.spill(), 0
	if r.busy { // values at the front are being sent
		at = r.ready
	}
	r.kept = slices.Insert(r.kept, at, v)
	r.ready++
	return false
}

// Release sends the values that were not admitted earlier. It returns false if the Gate
// still does not admit them.
func (q *Queue[T]) Release(k Gate[T]) bool {
	q.mu.Lock()
	return q.release(k)
}

// Waits reports whether any value is waiting only for the Gate.
func (q *Queue[T]) Waits() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.rest != nil && q.rest.ready > 0
}

// Close ends all steps. From then on, values that are not admitted are dropped.
func (q *Queue[T]) Close(k Gate[T]) {
	q.mu.Lock()
	if q.keepsOwn() {
		q.spill()
	}
	q.end(over)
	q.release(k)
}

// end marks step as finished. The inline value must not be in use.
func (q *Queue[T]) end(step uint64) {
	q.ended = max(q.ended, step<<1)
	if r := q.rest; r != nil {
		r.again, r.ready = 0, len(r.kept)
	}
}

// release sends the ready values and unlocks q.mu. Only one goroutine sends at a time.
// Concurrent callers return immediately and make that goroutine try again.
func (q *Queue[T]) release(k Gate[T]) bool {
	defer q.mu.Unlock()
	r := q.rest
	if r == nil {
		return true
	}
	r.asked++
	if r.busy {
		return true
	}
	r.busy = true
	defer func() {
		r.busy = false
		if len(r.kept) == 0 && r.again == 0 {
			q.rest = nil
		}
	}()
	for asked := r.asked - 1; asked != r.asked && r.ready > 0; {
		asked = r.asked
		q.send(k, r)
	}
	return r.ready == 0
}

// send sends the ready values if k admits them. It unlocks q.mu while it calls k, so more
// values may be appended.
func (q *Queue[T]) send(k Gate[T], r *rest[T]) {
	ready, gone, closed := r.kept[:r.ready], 0, q.ended>>1 == over
	q.mu.Unlock()
	defer func() { // k may panic
		q.mu.Lock()
		r.kept, r.ready = slices.Delete(r.kept, 0, gone), r.ready-gone
	}()
	if !k.Admit() {
		if closed {
			for _, v := range ready {
				gone++
				k.Drop(v)
			}
		}
		return
	}
	for _, v := range ready {
		gone++
		k.Send(v)
	}
}
