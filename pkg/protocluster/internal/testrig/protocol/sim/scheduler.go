package sim

import (
	"math/rand/v2"
	"time"
)

// scheduler holds a run's simulated time, its pending events and its only source of
// randomness. Reordering calls to rng or push changes what every seed does.
type scheduler struct {
	queue
	now time.Duration
	rng *rand.Rand
}

// within returns a random duration in [0, d).
func (s *scheduler) within(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return time.Duration(s.rng.Int64N(int64(d)))
}

// exponential returns an exponentially distributed duration with the given mean.
func (s *scheduler) exponential(mean time.Duration) time.Duration {
	return min(time.Duration(s.rng.ExpFloat64()*float64(mean)), 10*mean) + 1
}

// event is a scheduled occurrence.
type event struct {
	at      time.Duration // real time, which nodes cannot observe
	seq     uint64        // breaks ties between simultaneous events
	kind    kind
	proc    int32 // the recipient
	from    int32
	payload any
}

// kind is the type of an event.
type kind uint8

const (
	tick            kind = iota // a process's timer fires
	deliver                     // a message arrives
	arrive                      // a request reaches the store
	apply                       // a delayed write is applied
	respond                     // a store response reaches a process
	watch                       // a watch notification reaches a process
	releaseIdentity             // a process releases an identity
	announce                    // a process publishes its join request
	find                        // a process detects that others have exited
	start                       // a process starts
	resume                      // a paused process resumes
	request                     // a request arrives for a random identity
	fault                       // the nemesis injects a fault
	repair                      // a fault ends
	heal                        // all faults end
	checkLiveness               // the liveness check runs
)

// queue is a priority queue of events, implemented as a 4-ary heap.
type queue struct {
	events []event
	seq    uint64
}

func (e *event) before(f *event) bool {
	return e.at < f.at || e.at == f.at && e.seq < f.seq
}

func (q *queue) push(e event) {
	q.seq++
	e.seq = q.seq
	q.events = append(q.events, e)
	i := len(q.events) - 1
	for i > 0 {
		parent := (i - 1) / 4
		if !e.before(&q.events[parent]) {
			break
		}
		q.events[i] = q.events[parent]
		i = parent
	}
	q.events[i] = e
}

func (q *queue) pop() event {
	first := q.events[0]
	last := len(q.events) - 1
	e := q.events[last]
	q.events[last] = event{}
	q.events = q.events[:last]
	if last == 0 {
		return first
	}
	i := 0
	for {
		least := 4*i + 1
		if least >= last {
			break
		}
		for c := least + 1; c < min(4*i+5, last); c++ {
			if q.events[c].before(&q.events[least]) {
				least = c
			}
		}
		if !q.events[least].before(&e) {
			break
		}
		q.events[i] = q.events[least]
		i = least
	}
	q.events[i] = e
	return first
}
