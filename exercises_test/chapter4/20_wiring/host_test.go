package wiring_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. The world fails the test if an actor starts or handles a message where it must not.
func TestRound2_NewHostWaitsForTheOld(t *testing.T) {
	inWorld(t, "An identity doesn't start on its new owner while the old one may still serve it.", func(w *world) {
		id := userOf("n2")
		w.ask("n1", id)

		w.cut("n2", time.Minute) // its lease is still valid for a while
		w.drop("n2")
		w.wait(time.Second) // n1 and n3 see the new view

		w.ask("n1", id)
	})
}

func TestRound2_BusyActorStopsWithItsLease(t *testing.T) {
	inWorld(t, "An actor handles no message after its member's lease has expired.", func(w *world) {
		id := userOf("n2")
		w.ask("n1", id)

		w.keepBusy(id, 15)
		w.cut("n2", 7*time.Second)
		w.finish()
	})
}

func TestRound2_BusyActorStopsWhenItMoves(t *testing.T) {
	inWorld(t, "An actor handles no message after its member has seen it move to another.", func(w *world) {
		id := userOf("n2", "n4")
		w.ask("n1", id)

		w.keepBusy(id, 4)
		w.start("n4")
		w.finish()
	})
}

// keepBusy fills the mailbox of id with messages that take 0.4 seconds each.
func (w *world) keepBusy(id cluster.Identity, messages int) {
	w.locked(func() { w.work = 400 * time.Millisecond })
	for range messages {
		w.call("n1", id, 0)
		w.wait(latency / 10)
	}

	w.wait(10 * latency)
	w.locked(func() {
		if c := w.calls[len(w.calls)-1]; c.steps[sending] == 0 {
			f := story.Failure{Lesson: "Calls must not wait for each other. The mailbox puts their messages in order.", Read: "one-attempt"}
			w.fail(f, "%s had not sent %s after 10ms, while other calls were in progress.", c, c.message)
		}
	})
}

func TestRound2_AsksEveryTime(t *testing.T) {
	onPuppet(t, "An actor starts or handles a message only if Placement, the lease and the gate allow it then.", func(p *puppet) {
		for _, m := range []method{check, start, receive} {
			for _, o := range obstacles {
				p.try(trial{method: m, id: user(1), before: none, after: none})
				p.try(trial{method: m, id: user(1), before: o, after: o})
			}
		}
	})
}

func TestRound2_FinishedWorkIsNotRefused(t *testing.T) {
	onPuppet(t, "Once an actor has started or has handled a message, Start or Receive returns that result.", func(p *puppet) {
		p.try(trial{method: receive, id: user(1), before: none, after: expired, reply: "hello"})
		p.try(trial{method: start, id: user(2), before: none, after: moved})
		p.try(trial{method: start, id: user(3), before: none, after: none, startErr: errLost})
	})
}
