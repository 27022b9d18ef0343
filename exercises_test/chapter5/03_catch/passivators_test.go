package catch_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	catch "github.com/protocluster/workshop/chapters/chapter5/03_catch"
	"github.com/protocluster/workshop/exercises_test/internal/judge"
)

// flaws selects the bugs to inject. The zero value is correct.
type flaws struct {
	never         bool // never treats an actor as idle
	byDelivery    bool // measures idle time from Deliver instead of Handled
	oneMessage    bool // Handled clears all pending messages
	names         bool // Sweep returns stopping actors again
	whileStopping bool // accepts messages for stopping actors
	once          bool // rejects messages for reactivated actors
	mixesUp       bool // one busy actor keeps all the others alive
	beforeStart   bool // accepts messages for actors that never started
	afterEnd      bool // accepts messages for actors that have ended
	early         bool // stops actors 10% early, or at least a second
	newestFirst   bool // reverses the result of Sweep, which is allowed
}

// right reports whether f describes a correct implementation.
func (f flaws) right() bool {
	f.newestFirst = false
	return f == flaws{}
}

type one struct {
	id       string
	queued   int
	since    time.Time // when it became idle
	stopping bool
}

// list is a Passivator that keeps its actors in start order.
type list struct {
	flaws
	idle   time.Duration
	actors []*one
	ended  map[string]bool
}

func open(f flaws) catch.Open {
	return func(idle time.Duration) catch.Passivator {
		return &list{flaws: f, idle: idle, ended: map[string]bool{}}
	}
}

func (l *list) find(id string) *one {
	i := slices.IndexFunc(l.actors, func(a *one) bool { return a.id == id })
	if i < 0 {
		return nil
	}
	return l.actors[i]
}

// panicIf panics if the learner's test makes an impossible call, whose effects would
// otherwise look like a bug in the Passivator.
func (l *list) panicIf(what bool, format, id string) {
	if what && l.right() {
		panic(fmt.Sprintf("your test made an impossible call: "+format, id))
	}
}

func (l *list) Started(id string, now time.Time) {
	l.panicIf(l.find(id) != nil, "Started(%s), but that actor is still active", id)
	l.actors = append(l.actors, &one{id: id, since: now})
}

func (l *list) Deliver(id string, now time.Time) bool {
	a := l.find(id)
	if a == nil && (l.beforeStart && !l.ended[id] || l.afterEnd && l.ended[id]) {
		return true
	}
	if a == nil || a.stopping && !l.whileStopping || l.once && l.ended[id] {
		return false
	}
	if a.queued++; l.byDelivery {
		a.since = now
	}
	return true
}

func (l *list) Handled(id string, now time.Time) {
	a := l.find(id)
	l.panicIf(a == nil || a.queued == 0, "Handled(%s), but that actor has no pending message", id)
	for _, a := range l.actors {
		if a.id != id && !l.mixesUp {
			continue
		}
		if a.id == id {
			a.queued--
		}
		if l.oneMessage {
			a.queued = 0
		}
		if !l.byDelivery {
			a.since = now
		}
	}
}

func (l *list) Sweep(now time.Time) []string {
	var idle []string
	if l.early {
		now = now.Add(max(time.Second, l.idle/10))
	}
	busy := func(a *one) bool { return a.queued > 0 }
	for _, a := range l.actors {
		if l.never || busy(a) || l.mixesUp && slices.ContainsFunc(l.actors, busy) || now.Sub(a.since) < l.idle || a.stopping && !l.names {
			continue
		}
		a.stopping = true
		idle = append(idle, a.id)
	}
	if l.newestFirst { // also returns an empty slice instead of nil
		idle = append([]string{}, idle...)
		slices.Reverse(idle)
	}
	return idle
}

func (l *list) Ended(id string) {
	l.panicIf(l.find(id) == nil, "Ended(%s), but that actor is not active", id)
	l.ended[id] = true
	l.actors = slices.DeleteFunc(l.actors, func(a *one) bool { return a.id == id })
}

func subject(name, does string, f flaws) judge.Subject {
	return judge.Subject{Name: name, Does: does, Test: func(t *testing.T) { catch.TestPassivator(t, open(f)) }}
}

var (
	neverStops            = subject("stops-nobody", "never stops any actor", flaws{never: true})
	idleFromDelivery      = subject("by-the-delivery", "counts time spent handling a message as idle time", flaws{byDelivery: true})
	stopsTheBusy          = subject("stops-the-busy", "forgets the second message when the first is handled", flaws{oneMessage: true})
	stopsAgain            = subject("names-them-again", "returns stopping actors from every sweep", flaws{names: true})
	deliversWhileStopping = subject("feeds-the-dying", "accepts messages for stopping actors", flaws{whileStopping: true})
	rejectsReactivated    = subject("holds-a-grudge", "rejects messages for reactivated actors", flaws{once: true})
	deliversBeforeStart   = subject("writes-to-nobody", "accepts messages for actors that never started", flaws{beforeStart: true})
	deliversAfterEnd      = subject("writes-to-the-dead", "accepts messages for actors that have ended", flaws{afterEnd: true})
	stopsEarly            = subject("stops-early", "stops actors too early", flaws{early: true})
	sharesIdleTime        = subject("one-keeps-all-alive", "treats all actors as busy when one is", flaws{mixesUp: true})
)

func TestMain(m *testing.M) {
	judge.Main(m, []judge.Subject{
		subject("oldest-first", "", flaws{}), subject("newest-first", "", flaws{newestFirst: true}),
		{Name: again, Test: sameEachTime},
		neverStops, idleFromDelivery, stopsTheBusy, stopsAgain, deliversWhileStopping, rejectsReactivated, sharesIdleTime,
		deliversBeforeStart, deliversAfterEnd, stopsEarly,
	})
}
