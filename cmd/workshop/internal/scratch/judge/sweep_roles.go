package main

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// A role is a choice of members. The sweep applies each of its mishaps to them.
type role struct {
	name, subject string
	reach         func(*world) []*member
	mishaps       []mishap
	joins         bool // another member starts just after the mishap
}

var roles = []role{
	{"owner", "the owner", reachOwner, allMishaps, false},
	{"sole-owner", "the owner, just before a second member starts", reachSoleOwner, plainMishaps, true},
	{"waiter", "a member that waits", reachWaiter, allMishaps, false},
	{"successor", "the owner's only successor, early in its takeover", reachSuccessor(10), plainMishaps, false},
	{"late-successor", "the owner's successor, halfway through its takeover", reachSuccessor(2), allMishaps, true},
	{"all", "all three members", reachAll, plainMishaps, false},
}

func reachOwner(w *world) []*member {
	owner, _ := w.beginPair()
	w.awaitHeartbeat(owner)
	return []*member{owner}
}

func reachSoleOwner(w *world) []*member {
	w.awaitHeartbeat(w.beginWith(1))
	return w.running()
}

func reachWaiter(w *world) []*member {
	_, other := w.beginPair()
	return []*member{other}
}

// reachSuccessor replaces the owner, and lets a fraction of its lease pass.
func reachSuccessor(fraction time.Duration) func(*world) []*member {
	return func(w *world) []*member {
		old, next := w.beginPair()
		w.handOver(old, nil)
		sleep(w.ctx, w.measured().lease/fraction)
		return []*member{next}
	}
}

func reachAll(w *world) []*member {
	w.awaitHeartbeat(w.begin())
	return w.running()
}

// A mishap is a fault of whole members.
type mishap struct {
	name, story string // the story has a verb for the role's subject
	strike      func(w *world, members []*member)
}

var plainMishaps = []mishap{
	{"ended", "Consul ends the sessions of %s.", func(w *world, members []*member) {
		for _, m := range members {
			w.endSessions(m)
		}
	}},
	{"restart", "The lab kills and restarts %s.", func(w *world, members []*member) {
		w.kill(members...)
		for range members {
			w.start(nil)
		}
	}},
	{"cut-off", "The lab cuts off %s.", cutOff(all)},
}

var allMishaps = slices.Concat(plainMishaps, []mishap{
	{"no-heartbeats", "Only loads and saves reach Consul from %s.", cutOff(ownership)},
	{"no-reads", "No reads reach Consul from %s.", cutOff(read | watch)},
	{"no-writes", "No writes reach Consul from %s.", cutOff(write)},
	{"failing", "For a while, every call fails for %s.", failCalls},
	{"failing-ended", "The sessions end, and every call fails at once, for %s.", func(w *world, members []*member) {
		failCalls(w, members)
		cutOff(all)(w, members)
	}},
})

func failCalls(w *world, members []*member) {
	for _, m := range members {
		m.proxy.failing.Store(true)
		m.removed.Store(true)
		w.note(trace.Event{Lane: m.name, Kind: trace.Fault, Text: "calls fail"}, "every call of %s fails", m.name)
	}
}

func cutOff(held kind) func(*world, []*member) {
	return func(w *world, members []*member) {
		for _, m := range members {
			w.isolate(m, held)
		}
	}
}

// suffer applies a mishap to the role for the time of a takeover, and returns the name of a member that it has struck.
func (r role) suffer(w *world, m mishap) (name string) {
	w.echo.Store(true)
	span := w.measured().span()
	struck := r.reach(w)
	m.strike(w, struck)
	if r.joins {
		w.start(nil)
	}
	w.press(span)
	return struck[0].name
}

// longOutage outlasts the members' sessions, and the time that rule 4 allows.
func longOutage(w *world) {
	w.measured() // or verify would pause for it
	owner := w.begin()
	w.echo.Store(true)
	failCalls(w, w.running())
	sleep(w.ctx, serveWithin+3*time.Second)
	for _, m := range w.running() {
		w.reconnect(m)
	}
	w.read()
	w.verify(owner.name, nil)
}
