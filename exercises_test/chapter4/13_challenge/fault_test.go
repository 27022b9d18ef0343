package challenge_test

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// inForce is a fault that has begun.
type inForce struct {
	fault

	member string // "" for everyone
	other  string // the other end of a partition; "" for all
}

// inject begins a fault and schedules its end.
func (w *world) inject(f fault) {
	i := (w.lastServer[0] + max(f.victim, 0)) % len(members)
	if p := w.processes[i]; f.aimed && p != nil {
		f.aimed = false
		p.afterSend = append(p.afterSend, func() { w.inject(f) })
		return
	}
	f.at, f.aimed = w.now, false
	w.struck = append(w.struck, f)
	a := &inForce{fault: f, member: members[i]}
	if f.victim == everyone {
		a.member = ""
	}
	if f.peer > 0 {
		a.other = []string{members[(i+1)%len(members)], members[(i+2)%len(members)], register}[f.peer-1]
	}
	if f.hazard != partition && f.hazard != storm && w.suffers(a.member, crash, restart, pause) {
		return
	}
	began, ended := a.wording()
	w.faults, w.disturbed = append(w.faults, a), max(w.disturbed, w.now)
	w.note(a.member, "%s", began)
	switch p := w.processes[i]; {
	case w.plan.level >= drift && f.victim == 0 && (f.hazard == partition || f.hazard == pause):
		w.skew(i)
	case f.hazard == crash || f.hazard == restart:
		w.processes[i] = nil
	case f.stopsClock:
		p.setRate(0)
	}
	w.at(w.now+f.lasts, func() {
		w.faults, w.disturbed = slices.DeleteFunc(w.faults, func(b *inForce) bool { return a == b }), max(w.disturbed, w.now)
		w.note(a.member, "%s", ended)
		if f.hazard == restart {
			w.boot(i)
		}
		if p := w.processes[i]; p != nil && f.hazard == pause {
			p.resume()
		}
	})
}

// skew gives one member the slowest clock and the others the fastest, which is the worst case for a lease.
func (w *world) skew(slow int) {
	for i, p := range w.processes {
		rate := time.Duration(fastest)
		if i == slow {
			rate = slowest
		}
		if p != nil && p.rate != rate {
			p.setRate(rate)
			w.note(p.Self(), "clock rate %.2f", float64(rate)/1000)
		}
	}
}

// wording returns the notes for the start and the end of a fault.
func (a *inForce) wording() (began, ended string) {
	other := a.other
	if other == "" {
		other = "the others"
	}
	switch {
	case a.hazard == pause:
		return "paused", "resumes"
	case a.hazard == storm:
		return "messages get lost, delayed and duplicated", "the network is reliable again"
	case a.hazard != partition:
		return "killed", "restarts"
	case !a.deaf:
		return "cut off: can't send to " + other, "reconnected to " + other
	case !a.mute:
		return "cut off: can't hear " + other, "reconnected to " + other
	}
	return "cut off from " + other, "reconnected to " + other
}

// suffers reports whether a member is the victim of one of the hazards now.
func (w *world) suffers(member string, hazards ...hazard) bool {
	for _, f := range w.faults {
		if f.member == member && slices.Contains(hazards, f.hazard) {
			return true
		}
	}
	return false
}

// stable returns whether the cluster is stable as the README defines it, and its one faulty member, if any.
func (w *world) stable() (faulty string, ok bool) {
	for _, f := range w.faults {
		partial := f.hazard == partition && (f.other != "" || !f.deaf || !f.mute)
		if f.hazard == storm || partial || faulty != "" && faulty != f.member {
			return "", false
		}
		faulty = f.member
	}
	return faulty, true
}

// cut reports whether a partition blocks messages in the given direction.
func (w *world) cut(from, to string) bool {
	for _, f := range w.faults {
		out := f.mute && f.member == from && (f.other == "" || f.other == to)
		in := f.deaf && f.member == to && (f.other == "" || f.other == from)
		if from != to && (out || in) {
			return true
		}
	}
	return false
}

// stormDelay returns the longest delay that a storm causes on a link, or 0 if there is no storm.
func (w *world) stormDelay(from, to string) (delay time.Duration) {
	for _, f := range w.faults {
		if from != to && (f.member == "" || f.member == from || f.member == to) {
			delay = max(delay, f.delay)
		}
	}
	return delay
}

// transmit sends a message through the network, and calls deliver if and when it arrives.
// Deliver calls handled once the receiver gets to the message.
func (w *world) transmit(from, to, text string, repeatable bool, deliver func(handled func())) {
	w.messages++
	if p := w.acting; p != nil {
		for _, f := range p.afterSend {
			w.at(w.now+time.Microsecond, f)
		}
		p.afterSend = nil
	}
	r, sent := w.link(from, to), w.now
	draw := func(lost bool) {
		w.log = append(w.log, trace.Event{At: w.now, Kind: trace.Message, Lane: from, To: to, Text: text, Took: w.now - sent, Lost: lost})
	}
	delay := w.stormDelay(from, to)
	stormy := delay > 0
	if w.cut(from, to) || stormy && r.IntN(8) == 0 {
		draw(true)
		return
	}
	copies := 1
	if stormy && repeatable && r.IntN(4) == 0 {
		copies = 2
	}
	for range copies {
		arrival := sent + between(r, w.plan.latency/10, w.plan.latency)
		if stormy && r.IntN(2) == 0 {
			arrival = sent + between(r, 0, delay)
			w.disturbed = max(w.disturbed, arrival)
		}
		w.at(arrival, func() {
			if i := slices.Index(members, to); w.cut(from, to) || i >= 0 && w.processes[i] == nil {
				draw(true)
				return
			}
			deliver(func() { draw(false) })
		})
	}
}

// link returns the randomness of one direction of a link. Links don't share any, so that
// removing a fault changes little else.
func (w *world) link(from, to string) *rand.Rand {
	l := [2]string{from, to}
	if w.links[l] == nil {
		w.links[l] = w.random(uint64(100 + 10*slices.Index(members, from) + slices.Index(members, to)))
	}
	return w.links[l]
}
