package adversary_test

import (
	"fmt"
	"slices"
	"time"

	adversary "github.com/protocluster/workshop/chapters/chapter4/14_adversary"
)

const (
	step    = 10 * time.Millisecond // the resolution of a run
	latency = 100 * time.Millisecond
	length  = 20 * time.Second
)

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

	// An ok repeats these fields of the heartbeat that it answers.
	number int
	asked  time.Duration // when the heartbeat was sent
}

func (m message) String() string {
	if m.number == 0 {
		return string(m.verb)
	}
	return fmt.Sprint(m.verb, " ", m.number)
}

// A world is one run of a design under a schedule. It has no randomness.
type world struct {
	record

	design   design
	faults   schedule
	inFlight []message // in order of arrival; includes those that wait for a paused node

	memory   memory        // of n1
	nextBeat time.Duration // when n1's next heartbeat is due
	stopped  bool          // n1 has handled stop
	started  bool          // n2 has handled start

	heard    time.Duration // when the registry last handled a heartbeat
	silence  time.Duration // the longest that the registry has noticed
	replaced bool          // the registry has given up on n1
}

// simulate runs d until a second after both members first serve, or else to the end.
func simulate(d design, faults schedule) *world {
	w := &world{design: d, faults: faults, nextBeat: interval}
	for ; w.now < length; w.now += step {
		if w.broken() && w.now > w.overlap+time.Second {
			break
		}
		w.noteFaults(faults)
		w.deliver()
		w.beat()
		w.detect()
		w.observe(w.statusOfN1(), w.statusOfN2())
	}
	return w
}

func (w *world) paused(n adversary.Node) bool { return w.faults.pauses(n, w.now) }

func (w *world) send(m message) {
	m.sent = w.now
	took, lost := w.faults.travel(m)
	if lost {
		w.noteLost(m)
		return
	}
	w.noteSent(m)
	m.arrives = w.now + took
	i := len(w.inFlight)
	for i > 0 && w.inFlight[i-1].arrives > m.arrives {
		i--
	}
	w.inFlight = slices.Insert(w.inFlight, i, m)
}

// deliver makes the running nodes handle the messages that have arrived.
func (w *world) deliver() {
	due := func(m message) bool { return m.arrives <= w.now && !w.paused(m.to) }
	for i := slices.IndexFunc(w.inFlight, due); i >= 0; i = slices.IndexFunc(w.inFlight, due) {
		m := w.inFlight[i]
		w.inFlight = slices.Delete(w.inFlight, i, i+1)
		w.noteHandled(m)
		w.handle(m)
	}
}

func (w *world) handle(m message) {
	switch m.verb {
	case heartbeat:
		if w.replaced {
			w.send(message{verb: stop, from: registry, to: n1})
			return
		}
		w.heard = w.now
		w.send(message{verb: okay, from: registry, to: n1, number: m.number, asked: m.asked})
	case okay:
		if !w.design.renew(&w.memory, m, w.now) {
			w.note(n1, "", fmt.Sprintf("ignores %v: its latest heartbeat is %d", m, w.memory.latest))
		}
	case start:
		w.started = true
	case stop:
		w.stopped = true
	}
}

// beat sends n1's heartbeat if one is due. Like a time.Ticker, it makes up for only one that it missed.
func (w *world) beat() {
	if w.now < w.nextBeat || w.stopped || w.paused(n1) {
		return
	}
	w.nextBeat = w.now.Truncate(interval) + interval
	w.memory.latest++
	w.memory.pending++
	w.send(message{verb: heartbeat, from: n1, to: registry, number: w.memory.latest, asked: w.now})
}

// detect is the registry's failure detector.
func (w *world) detect() {
	if w.replaced || w.paused(registry) {
		return
	}
	w.silence = max(w.silence, w.now-w.heard)
	if w.silence < timeout {
		return
	}
	w.replaced = true
	w.note(registry, "", fmt.Sprintf("gives up on n1, silent since %v", w.heard))
	w.send(message{verb: stop, from: registry, to: n1})
	w.send(message{verb: start, from: registry, to: n2})
}

// A status is either serving, or the reason why a member is not.
type status string

const (
	serving    status = "serving"
	standingBy status = "standing by"
	suspended  status = "paused"
	dismissed  status = "told to stop"
)

func (w *world) statusOfN1() status {
	switch {
	case w.stopped:
		return dismissed
	case w.paused(n1):
		return suspended
	case !w.design.serves(w.memory, w.now):
		return status(w.design.lapse)
	}
	return serving
}

func (w *world) statusOfN2() status {
	switch {
	case !w.started:
		return standingBy
	case w.paused(n2):
		return suspended
	}
	return serving
}
