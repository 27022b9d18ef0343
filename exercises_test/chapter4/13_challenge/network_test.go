package challenge_test

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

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
	w.prompt(w.acting, sends)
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
	if stormy && repeatable && r.IntN(2) == 0 {
		copies = 2
	}
	handlings := 0
	arrive := func() {
		if i := slices.Index(members, to); w.cut(from, to) || i >= 0 && w.processes[i] == nil {
			draw(true)
			return
		}
		deliver(func() {
			if handlings++; handlings > 1 {
				text = "duplicate of " + text
			}
			draw(false)
			if from != to {
				w.prompt(w.acting, receives)
			}
		})
	}
	if i := slices.IndexFunc(w.faults, func(f *inForce) bool { return f.holds && f.member != from }); i >= 0 && to == register {
		w.faults[i].held = append(w.faults[i].held, arrive)
		return
	}
	for range copies {
		arrival := sent + between(r, w.plan.latency/10, w.plan.latency)
		if stormy && r.IntN(2) == 0 {
			arrival = sent + between(r, 0, delay)
			w.disturbed = max(w.disturbed, arrival)
		}
		w.at(arrival, arrive)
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
