package balance_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

// Start reading here. Every deposit is 10, and w checks each reply.
func TestBalance_ReplacedOwnerDoesNotAnswer(t *testing.T) {
	play(t, "Once n2 has raised the balance to 20, n1 no longer answers 10.", func(w *World, n1, n2 *node) {
		w.deposit(n1)
		w.read(n1) // must answer 10

		w.disconnect(n1)  // n1's heartbeats no longer reach the registry
		w.awaitTakeover() // after 5s of silence, n2 becomes the owner
		w.deposit(n2)

		w.read(n1) // still has 10 in memory, and must return ErrNotServing
		w.read(n2) // must answer 20
	})
}

// opening is when the first scenario pauses the owner.
const opening = 1500 * time.Millisecond

// A scenario gets the first two members that placement picks.
type scenario func(w *World, n1, n2 *node)

// link is the link of a member in the test's own process.
func (w *World) link(r Request) (response Response, err error) {
	err = w.Call(r, &response)
	return response, err
}

// play reports the first of scenarios that fails. If none does, the trace is that of the first. Every test begins
// with the opening scenario, so that a basic mistake gets the same explanation in all of them.
func play(t *testing.T, claim string, scenarios ...scenario) {
	t.Helper()
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) {
		view := needParts(s)
		var shown *World
		for i, run := range append([]scenario{pauseOwner(opening)}, scenarios...) {
			w := new(World)
			var do []func(Command) (Reply, error)
			for _, l := range view {
				h := &Host{ctx: t.Context(), name: l.Name, link: w.link}
				do = append(do, func(c Command) (r Reply, err error) { err = h.Do(c, &r); return r, err })
			}
			w.begin(view, do, false)
			if run(w, w.nodes[0], w.nodes[1]); i == 1 || w.failure != nil {
				shown = w
			}
			if w.failure != nil {
				break
			}
		}
		shown.tell(s)
	})
}

// tell replays the run in s, and ends the test if the run failed.
func (w *World) tell(s *story.Story) {
	s.Lanes("client", "n1", "n2", "n3", "registry", "store")
	w.locked(func() { w.closed = true })
	began := time.Now()
	for _, e := range w.entries {
		if story.Advance(e.event.At - time.Since(began)); e.row == "" {
			s.Draw(e.event)
		} else {
			s.NoteAs(e.event, "", "%s", e.row)
		}
	}
	if w.failure != nil {
		s.Fatal(*w.failure)
	}
}

// pauseOwner pauses n1 at the given time, and lets it resume once n2 has taken a deposit.
func pauseOwner(at time.Duration) scenario {
	return func(w *World, n1, n2 *node) {
		w.deposit(n1)
		w.read(n1)
		w.advance(at - w.now)
		w.pause(n1)
		w.awaitTakeover()
		w.deposit(n2)
		w.resume(n1)
		w.read(n1)
		w.read(n1) // after it has handled the ok that was waiting, if any
		w.deposit(n1)
		w.read(n2)
	}
}

// pauseDeposit pauses n1 after it has begun a deposit, and lets it finish once n2 has the balance in memory.
func pauseDeposit(w *World, n1, n2 *node) {
	c, finish := w.depositUntilWrite(n1)
	w.pause(n1)
	w.awaitTakeover()
	w.read(n2)
	w.resume(n1)
	x := exchange{Command: c, Reply: finish(), node: n1}
	if reply := w.noteReply(x); x.Err == "" {
		w.total, w.lastSaved = w.total+c.Amount, reply
	}
	if w.read(n2); x.Err != "" {
		w.retry(c)
		w.read(n2)
	}
}

// poll asks each member for the balance in turn, and makes a deposit now and then.
func (w *World) poll(d time.Duration, nodes ...*node) {
	for end := w.now + d; w.now < end && w.failure == nil; {
		for _, n := range nodes {
			w.read(n)
		}
		if w.now%(7*tick) == 0 {
			w.deposit(nodes[0])
		}
	}
}

// The manifest lists this test first, because a mistake in the opening scenario can break any of the rules.
func TestMember_HandlesATakeover(t *testing.T) {
	play(t, "Before and after a takeover, the owner serves each request and any other member refuses it.", pauseOwner(opening))
}

func TestBalance_IsNeverStale(t *testing.T) {
	var scenarios []scenario
	for at := opening; at < opening+time.Second; at += tick {
		scenarios = append(scenarios, pauseOwner(at))
	}
	scenarios = append(scenarios, pauseDeposit, func(w *World, n1, n2 *node) { // before n1 activates the wallet, and after
		w.deposit(n1)
		pauseDeposit(w, n1, n2)
	})
	play(t, "A balance includes every deposit that was acknowledged before.", scenarios...)
}

func TestMember_ServesOnlyAsOwnerWithLease(t *testing.T) {
	scenarios := []scenario{
		func(w *World, n1, n2 *node) {
			w.read(n2)
			w.deposit(n2)
		},
		func(w *World, n1, n2 *node) { // n1 has never activated the wallet
			w.disconnect(n1)
			w.awaitTakeover()
			w.deposit(n2)
			w.read(n1)
			w.deposit(n1)
			w.read(n2)
		},
		func(w *World, n1, n2 *node) {
			w.deposit(n1)
			c, finish := w.depositUntilWrite(n1)
			w.pause(n1)
			w.awaitTakeover()
			w.retry(c)
			w.resume(n1)
			finish()
			w.poll(time.Second, n1, n2)
		},
	}
	for delay := time.Duration(0); delay < 8*time.Second; delay += 3 * tick {
		scenarios = append(scenarios, func(w *World, n1, _ *node) {
			w.deposit(n1)
			w.advance(1500 * time.Millisecond)
			n1.delay = delay
			w.advance(time.Second)
			w.disconnect(n1)
			w.poll(10*time.Second, n1)
		})
	}
	play(t, "A member serves only while it owns the wallet and has a lease.", scenarios...)
}

func TestOwner_KeepsServingFromMemory(t *testing.T) {
	play(t, "An owner answers from memory whenever its heartbeats are answered.",
		func(w *World, n1, _ *node) {
			w.read(n1)
			w.poll(2500*time.Millisecond, n1)
			w.disconnect(n1)
			w.poll(3500*time.Millisecond, n1) // the lease expires, but the registry is still waiting
			w.reconnect(n1)
			w.poll(4*time.Second, n1)
		},
		func(w *World, n1, n2 *node) {
			w.deposit(n1)
			w.read(n2)
			w.disconnect(n1)
			w.awaitTakeover()
			w.locked(func() { w.store.failNext = true })
			w.read(n2)
			w.read(n2)
			w.locked(func() { w.store.failNext = true })
			w.deposit(n2)
			w.advance(10 * time.Minute)
			w.poll(2*time.Second, n2)
		})
}

func TestLimitation_NoAnswerUntilTakeover(t *testing.T) {
	play(t, "Between the end of a lease and the takeover, no member answers.", func(w *World, n1, n2 *node) {
		w.deposit(n1)
		w.disconnect(n1)
		for n1.lease.Serves(w.now) && !n1.removed {
			w.advance(tick)
		}
		expired := w.now
		w.read(n1)
		w.read(n2)
		w.awaitTakeover()
		text := fmt.Sprintf("has had no answer for %v", w.now-expired)
		w.note(trace.Event{Lane: "client", Text: text}, "the client "+text)
		w.read(n2)
	})
}
