// Package takeover simulates the cluster of exercises 4.14 and 4.15, in which a registry replaces
// a silent member. [Simulate] runs a [Design] under a [Schedule] of faults, without goroutines or a clock.
package takeover

import (
	"fmt"
	"slices"
	"time"

	adversary "github.com/protocluster/workshop/chapters/chapter4/14_adversary"
)

const (
	step    = 10 * time.Millisecond // the resolution of a run
	latency = 100 * time.Millisecond

	interval = time.Second // between heartbeats
)

// The times that the exercises' READMEs specify.
const (
	Length  = 20 * time.Second // of a run
	Timeout = 5 * time.Second  // the silence after which the registry replaces n1
)

// A Design is the rule by which n1 decides whether it may serve, until it is told to stop. Its functions
// share what n1 remembers, so a Design is good for one run.
type Design struct {
	Sent     func(number int, now time.Duration)               // n1 sends a heartbeat
	Answered func(number int, now time.Duration) (counts bool) // n1 handles an ok
	Serves   func(now time.Duration) bool                      // called in every step in which n1 could serve
	Lapse    Status                                            // why Serves is false
}

// A verb is the type of a message.
type verb string

const (
	heartbeat verb = "heartbeat"
	okay      verb = "ok"
	start     verb = "start"
	stop      verb = "stop"
)

type message struct {
	verb          verb
	from, to      adversary.Node
	sent, arrives time.Duration
	number        int // of a heartbeat, or of the heartbeat that an ok answers
}

func (m message) String() string {
	if m.number == 0 {
		return string(m.verb)
	}
	return fmt.Sprint(m.verb, " ", m.number)
}

// A Run is one run of a design under a schedule. It has no randomness.
type Run struct {
	record

	design   Design
	faults   Schedule
	inFlight []message // in order of arrival; includes those that wait for a paused node

	latest   int           // the number of n1's latest heartbeat
	nextBeat time.Duration // when n1's next heartbeat is due
	stopped  bool          // n1 has handled stop
	Started  bool          // n2 has handled start

	heard    time.Duration // when the registry last handled a heartbeat
	Silence  time.Duration // the longest that the registry has noticed
	Replaced bool          // the registry has given up on n1
}

// Simulate runs d until a second after both members first serve, or else to the end.
func Simulate(d Design, faults Schedule) *Run {
	r := &Run{beats: map[int]int{}, design: d, faults: faults, nextBeat: interval}
	for ; r.now < Length; r.now += step {
		if r.Broken() && r.now > r.Overlap+time.Second {
			break
		}
		r.noteFaults(faults)
		r.deliver()
		r.beat()
		r.detect()
		r.observe(r.statusOfN1(), r.statusOfN2())
	}
	return r
}

func (r *Run) paused(n adversary.Node) bool { return r.faults.pauses(n, r.now) }

func (r *Run) send(m message) {
	m.sent = r.now
	took, lost := r.faults.travel(m)
	if lost {
		r.noteLost(m)
		return
	}
	r.noteSent(m)
	m.arrives = r.now + took
	i := len(r.inFlight)
	for i > 0 && r.inFlight[i-1].arrives > m.arrives {
		i--
	}
	r.inFlight = slices.Insert(r.inFlight, i, m)
}

// deliver makes the running nodes handle the messages that have arrived.
func (r *Run) deliver() {
	due := func(m message) bool { return m.arrives <= r.now && !r.paused(m.to) }
	for i := slices.IndexFunc(r.inFlight, due); i >= 0; i = slices.IndexFunc(r.inFlight, due) {
		m := r.inFlight[i]
		r.inFlight = slices.Delete(r.inFlight, i, i+1)
		r.noteHandled(m)
		r.handle(m)
	}
}

func (r *Run) handle(m message) {
	switch m.verb {
	case heartbeat:
		if r.Replaced {
			r.send(message{verb: stop, from: registry, to: n1})
			return
		}
		r.heard = r.now
		r.send(message{verb: okay, from: registry, to: n1, number: m.number})
	case okay:
		if !r.design.Answered(m.number, r.now) {
			r.note(n1, "", fmt.Sprintf("ignores %v: its latest heartbeat is %d", m, r.latest))
		}
	case start:
		r.Started = true
	case stop:
		r.stopped = true
	}
}

// beat sends n1's heartbeat if one is due. Like a time.Ticker, it makes up for only one that it missed.
func (r *Run) beat() {
	if r.now < r.nextBeat || r.stopped || r.paused(n1) {
		return
	}
	r.nextBeat = r.now.Truncate(interval) + interval
	r.latest++
	r.design.Sent(r.latest, r.now)
	r.send(message{verb: heartbeat, from: n1, to: registry, number: r.latest})
}

// detect is the registry's failure detector.
func (r *Run) detect() {
	if r.Replaced || r.paused(registry) {
		return
	}
	r.Silence = max(r.Silence, r.now-r.heard)
	if r.Silence < Timeout {
		return
	}
	r.Replaced = true
	r.note(registry, "", fmt.Sprintf("gives up on n1, silent since %v", r.heard))
	r.send(message{verb: stop, from: registry, to: n1})
	r.send(message{verb: start, from: registry, to: n2})
}

// A Status is either serving, or the reason why a member is not.
type Status string

const (
	serving    Status = "serving"
	standingBy Status = "standing by"
	suspended  Status = "paused"
)

// Dismissed is the status of n1 once it has handled stop.
const Dismissed Status = "told to stop"

func (r *Run) statusOfN1() Status {
	switch {
	case r.stopped:
		return Dismissed
	case r.paused(n1):
		return suspended
	case !r.design.Serves(r.now):
		return r.design.Lapse
	}
	return serving
}

func (r *Run) statusOfN2() Status {
	switch {
	case !r.Started:
		return standingBy
	case r.paused(n2):
		return suspended
	}
	return serving
}
