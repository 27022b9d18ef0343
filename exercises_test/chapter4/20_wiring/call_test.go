package wiring_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// Start reading here. n1, n2 and n3 run your code, and the actor replies with its host and its count of messages.
// In every test, the world also checks each attempt and each result against the lesson's rules.
func TestRound1_ThreeMembersReachOneActor(t *testing.T) {
	inWorld(t, "Calls from three members reach the same actor.", func(w *world) {
		id := userOf("n2")

		w.ask("n1", id)          // n1 asks n2, which starts the actor
		w.ask("n2", id)          // n2 already has it
		third := w.ask("n3", id) // and n3 finds it there too

		if want := id.String() + " on n2: 3"; third != want {
			w.story.Fatal(story.Failure{Happened: "The third call got the wrong reply.", Got: third, Want: want, Read: "one-attempt"})
		}
	})
}

func TestRound1_LostReplyIsNotRetried(t *testing.T) {
	inWorld(t, "A message whose reply is lost is not sent again.", func(w *world) {
		id := userOf("n2")
		w.ask("n1", id)

		w.lose(aReply)
		w.call("n1", id, 0)
		w.finish()
	})
}

func TestRound1_RejectsAnUnknownKind(t *testing.T) {
	onPuppet(t, "A call to a kind that no member hosts fails with ErrUnknownKind.", func(p *puppet) {
		c := p.call(0)
		p.see(unhosted)
		p.call(0)

		p.answer(c, unreachable) // the last host has gone during this call
		p.wait(2 * time.Second)
	})
}

func TestRound1_WaitsForTheFirstView(t *testing.T) {
	onPuppet(t, "A call on a member that has just started waits for its first view.", func(p *puppet) {
		p.see(noView)
		c := p.call(0)
		p.locked(func() { p.alone = c })
		p.wait(2 * time.Second)

		p.see(hosted)
		p.answer(c, found, hello)
		p.locked(func() { p.alone = nil })

		p.see(noView)
		c = p.call(0)
		p.note("a view with a host arrives just after the next call of View")
		p.locked(func() { p.arriving = true })
		p.wait(longestPause)
		p.answer(c, found, hello)
	})
}

func TestRound1_RetriesAFailedLookup(t *testing.T) {
	onPuppet(t, "A call is retried after any error from Locate.", func(p *puppet) {
		p.answer(p.call(0), lost, found, hello)
		p.answer(p.call(0), gated, found, hello)
	})
}

func TestRound1_RetriesAnUndeliveredMessage(t *testing.T) {
	onPuppet(t, "A call starts over if its message was not delivered.", func(p *puppet) {
		p.answer(p.call(0), found, unreachable, found, hello)
	})
}

func TestRound1_RetriesARefusal(t *testing.T) {
	onPuppet(t, "A call starts over if the actor's member refuses its message.", func(p *puppet) {
		p.answer(p.call(0), found, stopped, found, hello)
	})
}

func TestRound1_GivesUpDuringAPause(t *testing.T) {
	onPuppet(t, "A call that gives up between attempts returns immediately, with ErrNotDelivered.", func(p *puppet) {
		c := p.call(0)
		p.answer(c, found, stopped)
		p.giveUp(c)

		p.call(time.Second) // and so does one that times out during a lookup
		p.wait(time.Second)
	})
}

func TestRound1_TimeoutDuringSendIsUnknown(t *testing.T) {
	onPuppet(t, "A call that times out while it waits for the reply has an unknown outcome.", func(p *puppet) {
		p.answer(p.call(3*time.Second), found)
		p.wait(3 * time.Second)
	})
}

func TestRound1_CallOutlastsATakeover(t *testing.T) {
	onPuppet(t, "A call keeps trying for as long as its context allows.", func(p *puppet) {
		c := p.call(0)
		for range 40 {
			p.answer(c, gated)
		}
		p.answer(c, found, hello)
	})
}

func TestRound1_PausesAfterASlowAttempt(t *testing.T) {
	onPuppet(t, "Locate and Send take as long as ctx allows, and a whole pause follows.", func(p *puppet) {
		c := p.call(time.Hour)
		for _, o := range []outcome{lost, found, stopped, found, hello} {
			p.awaitStep(c)
			p.wait(time.Minute - time.Millisecond)
			p.answer(c, o)
		}
	})
}

func TestRound1_CallFollowsTheActor(t *testing.T) {
	inWorld(t, "A call to an actor whose host has crashed reaches its next host.", func(w *world) {
		id := userOf("n2")
		w.ask("n1", id)

		w.kill("n2")
		w.call("n1", id, 0)
		w.wait(time.Second)
		w.drop("n2")
		w.finish()
	})
}
