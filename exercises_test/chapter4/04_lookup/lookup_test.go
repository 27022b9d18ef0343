package lookup_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. n1 owns user/1, and callers look it up on n1 and on n2.
func TestLocate_TwoMembersFindOneActor(t *testing.T) {
	story.Bubble(t, "Lookups of user/1 on n1 and n2 return the same actor.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1, n2 := w.nodes[0], w.nodes[1]

		first := w.locate(n1, user1)  // n1 starts the actor
		second := w.locate(n2, user1) // n2 asks n1, which already has it

		if !second.Equal(first) {
			s.Fatal(story.Failure{Happened: "n1 and n2 found different actors.", Got: second, Want: first, Read: "local-and-remote-lookups"})
		}
	})
}

var (
	user1 = cluster.NewClusterIdentity("user", "1")
	user2 = cluster.NewClusterIdentity("user", "2")
	cart1 = cluster.NewClusterIdentity("cart", "1")
)

func TestLocate_SlowStartDoesNotBlockOthers(t *testing.T) {
	story.Bubble(t, "A slow start of user/1 does not delay a lookup of user/2.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		w.locate(n1, user2)
		slow := w.call(n1, user1, timeout)
		story.Advance(time.Millisecond)
		other := w.call(n1, user2, timeout)
		if w.need(w.answer(other)); other.after > 0 {
			s.Fatal(story.Failure{
				Misconception: "one-lock-for-all",
				Happened:      "user/2 was already active, but its caller had to wait for user/1 to start.",
				Got:           other.after, Want: "0s",
				Lesson: "A member hosts thousands of actors. One that is slow to load its state must not block the others.",
				Otherwise: "A lookup of an active identity must return its existing PID at once, even while another actor is " +
					"starting.",
				Read: "independent-identities",
			}.If(other.pid.ID == "user/2#1"))
		}
		w.need(w.answer(slow))
	})
}

func TestLocate_StartsAtTheOwner(t *testing.T) {
	story.Bubble(t, "An actor is started once, on its owner, whichever member receives the lookup.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		first := w.locate(w.nodes[1], user1)
		for _, n := range w.nodes {
			got := w.locate(n, user1)
			wrong := story.Failure{
				Misconception: "starts-where-it-was-asked",
				Happened:      fmt.Sprintf("user/1 belongs to n1. It was looked up on n2 and then on %s.", n.self.ID),
				Lesson:        "An identity must be started only on its owner. Any other member must ask the owner for the PID.",
				Otherwise:     "Every lookup of an identity must return the same PID, of one actor on its owner.",
				Read:          "local-and-remote-lookups",
			}.If(first.Address != w.nodes[0].self.Address || got.Address != first.Address)
			w.once(user1, 1, wrong)
			if wrong.Got, wrong.Want = got, first; !got.Equal(first) || first.Address != w.nodes[0].self.Address {
				s.Fatal(wrong)
			}
		}
		if got := w.locate(w.nodes[0], cart1); got.Equal(first) {
			s.Fatal(story.Failure{
				Happened: "A lookup of cart/1 returned the actor for user/1.", Got: got, Want: "a different actor",
				Lesson: "An identity consists of both its kind and its name.", Read: "what-to-write",
			})
		}
	})
}

func TestLocate_AsksTheOwnerEachTime(t *testing.T) {
	story.Bubble(t, "A lookup of a remote actor returns its current activation.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1, n2 := w.nodes[0], w.nodes[1]
		first := w.locate(n2, user1)
		w.end(user1)
		w.notifyEnded(n1, user1, first)
		w.settle()
		if got := w.locate(n2, user1); got.Equal(first) {
			f := story.Failure{
				Misconception: "remembers-what-others-host",
				Happened:      "The actor for user/1 stopped, and its owner n1 was notified. Then user/1 was looked up on n2 again.",
				Got:           got, Want: "a new actor, started by n1",
				Lesson: "A lookup must not return an actor that has stopped. Check that Ended removes it on n1, and that n2 " +
					"doesn't cache remote PIDs.",
				Read: "local-and-remote-lookups",
			}
			if w.locate(n1, user1).Equal(first) {
				f.Misconception, f.Read = "", "when-an-actor-stops"
				f.Lesson = "n1 kept the PID after Ended was called. Check that Ended removes the entry, and that it compares PIDs " +
					"with Equal: two different pointers can refer to the same actor."
			}
			s.Fatal(f)
		}
	})
}

func TestServe_RedirectsToOwner(t *testing.T) {
	story.Bubble(t, "Serve redirects to the owner if the identity belongs to another member.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1, n2 := w.nodes[0], w.nodes[1]
		want := w.locate(n1, user1)
		s.Note("n2", "asks n1 for user/1")
		got, err := n1.Serve(t.Context(), user1)
		if s.Need(s.Did("Serve on n1 returns", err), story.Failure{Happened: "Serve failed on n1 for an identity that n1 owns.", Lesson: "Serve works like Locate, except that it never asks another member.", Read: "local-and-remote-lookups"}); !got.Equal(want) {
			s.Fatal(story.Failure{Happened: "Serve and Locate returned different actors for user/1.", Got: got, Want: want, Lesson: "Both methods must use the same table of activations.", Read: "local-and-remote-lookups"})
		}
		s.Note("n3", "asks n2 for user/1")
		got, err = n2.Serve(t.Context(), user1)
		_ = s.Did("Serve on n2 returns", err)
		moved, ok := errors.AsType[*cluster.MovedError](err)
		if times, _ := w.started(user1); !ok || moved.ID != user1 || moved.Owner.ID != "n1" || times != 1 {
			s.Fatal(story.Failure{
				Misconception: "trusts-whoever-asks",
				Happened:      fmt.Sprintf("n2 was asked to serve user/1, which belongs to n1. user/1 was started %s.", howOften(times)),
				Got:           fmt.Sprintf("%v, error %v", got, err), Want: "a *cluster.MovedError for user/1 that names n1",
				Lesson: "The caller's view may be stale. If n2 trusts it, user/1 is activated twice. If n2 forwards " +
					"the request, stale views can create a loop.",
				Otherwise: "On a member that isn't the owner, Serve must start nothing and return a *cluster.MovedError with the " +
					"identity and its owner.",
				Read: "local-and-remote-lookups",
			}.If(err == nil))
		}
	})
}

func TestLocate_ComparesMembersByID(t *testing.T) {
	story.Bubble(t, "A member that has the owner's address but another ID is not the owner.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1, n2 := w.nodes[0], w.nodes[1]
		n0 := &node{world: w, self: cluster.Member{ID: "n0", Address: n1.self.Address, Status: cluster.Up}}
		n0.Locator = lookup.New(n0)
		s.Note("n1", "has replaced n0 at %s", n1.self.Address)
		w.locate(n1, user1)
		for _, n := range []*node{n2, n0} { // if n2 passes, only the address can explain a failure on n0
			f := story.Failure{
				Misconception: "an-address-names-a-member",
				Happened:      fmt.Sprintf("user/1 belongs to n1 at %s. Locate and Serve on %s at %s must defer to n1.", n1.self.Address, n.self.ID, n.self.Address),
				Lesson: "Your code defers to an owner at another address, but not to one at its own. A member and its replacement " +
					"can share an address, so only the ID shows which of them is the owner.",
				Otherwise: "On a member that isn't the owner, Locate must ask the owner, and Serve must return a *cluster.MovedError.",
				Read:      "local-and-remote-lookups",
			}.If(n == n0)
			w.locate(n, user1)
			w.once(user1, 1, f)
			pid, err := n.Serve(t.Context(), user1)
			if _, moved := errors.AsType[*cluster.MovedError](s.Did("Serve(user/1) on "+n.self.ID, err)); !moved {
				f.Got = fmt.Sprintf("%v, error %v", pid, err)
				f.Want = "a *cluster.MovedError"
				s.Fatal(f)
			}
		}
	})
}

func TestLocate_ReturnsOwnerError(t *testing.T) {
	story.Bubble(t, "If no member hosts the kind, the lookup fails and no actor is started.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.locate(w.nodes[0], user1)
		w.place(func(_ *node, id cluster.Identity) (cluster.Member, error) {
			return cluster.Member{}, &cluster.NoHostError{ID: id}
		})
		for _, ask := range []func(context.Context, cluster.Identity) (*actor.PID, error){w.nodes[0].Locate, w.nodes[0].Serve} {
			pid, err := ask(t.Context(), cart1)
			noHost, ok := errors.AsType[*cluster.NoHostError](err)
			if times, _ := w.started(cart1); !ok || noHost.ID != cart1 || pid != nil || times != 0 {
				s.Fatal(story.Failure{
					Happened: "Node.Owner reported that no member hosts cart/1, but its error was not returned.",
					Got:      fmt.Sprintf("%v, error %v; started %s", pid, err, howOften(times)), Want: "the error from Node.Owner",
					Lesson: "That error tells the caller how to react. Return it instead of replacing it.", Read: "local-and-remote-lookups",
				})
			}
		}
	})
}

func TestLocate_CoalescesConcurrentStarts(t *testing.T) {
	story.Seeds(t, 20, "A hundred callers on three members get the same actor.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		owner, takes := w.nodes[rng.IntN(3)], time.Duration(10+rng.IntN(50))*time.Millisecond
		w.place(func(*node, cluster.Identity) (cluster.Member, error) { return owner.self, nil })
		w.start = func(cluster.Identity, int) (time.Duration, error) { return takes, nil }
		wrong := story.Failure{
			Misconception: "check-then-activate",
			Happened:      fmt.Sprintf("A hundred callers looked up user/1, which belongs to %s and takes %v to start.", owner.self.ID, takes),
			Lesson: "Concurrent callers must share one start. Check that you record the start before you call Start, under the " +
				"same lock as the check.",
			Read: "sharing-a-start",
		}
		var callers []*caller
		for range 10 {
			for range 10 {
				callers = append(callers, w.dial(w.nodes[rng.IntN(3)], user1, timeout))
			}
			s.Note("callers", "ten more look up user/1")
			w.settle()
			if n, _ := w.started(user1); n > 1 {
				w.once(user1, 1, wrong)
			}
			story.Advance(time.Duration(1+rng.IntN(10_000)) * time.Microsecond)
		}
		pids := make(map[string]int)
		for _, c := range callers {
			w.need(w.answer(c))
			pids[c.pid.String()]++
		}
		w.once(user1, 1, wrong)
		if len(pids) != 1 {
			wrong.Got, wrong.Want = pids, "one PID, 100 times"
			s.Fatal(wrong)
		}
	})
}

func TestLocate_DoesNotCacheFailedStart(t *testing.T) {
	story.Bubble(t, "Callers waiting for a failed start get its error, and the next caller retries.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		full := errors.New("out of memory")
		n1 := w.nodes[0]
		w.locate(n1, user2)
		w.start = func(_ cluster.Identity, nth int) (time.Duration, error) {
			return 100 * time.Millisecond, map[int]error{1: full}[nth]
		}
		for _, c := range []*caller{w.call(n1, user1, timeout), w.call(n1, user1, timeout)} {
			pid, err := w.answer(c)
			if times, _ := w.started(user1); !s.Is(err, full) || pid != nil || times != 1 {
				s.Fatal(story.Failure{
					Happened: fmt.Sprintf("Two callers waited for a start that failed. user/1 was started %s.", howOften(times)),
					Got:      fmt.Sprintf("%v, error %v", pid, err), Want: "nil, error out of memory for both; started once",
					Lesson: "Callers that wait for the same start must get the same result.", Read: "failed-starts",
				})
			}
		}
		pid, err := w.answer(w.call(n1, user1, timeout))
		if errors.Is(err, full) {
			s.Fatal(story.Failure{
				Misconception: "caches-the-error",
				Happened:      "The first start failed. The next caller arrived later, when memory was available again.",
				Got:           fmt.Sprintf("error %v, from the first start", err), Want: "a second start, which would have succeeded",
				Lesson: "A failure may be temporary. If you cache it, user/1 stays unreachable until the member restarts.",
				Read:   "failed-starts",
			})
		}
		w.need(pid, err)
		w.once(user1, 2, story.Failure{Happened: "The first start of user/1 failed, and the second succeeded.", Lesson: "Concurrent callers must share one start.", Read: "failed-starts"})
	})
}

func TestLocate_OneCallerTimesOut(t *testing.T) {
	story.Bubble(t, "A caller that times out returns promptly, and the others still get the actor.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		short := w.call(n1, user1, 10*time.Millisecond)
		story.Advance(5 * time.Millisecond)
		long := w.call(n1, user1, timeout)
		pid, err := w.answer(long)
		w.await(short)
		if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
			s.Fatal(story.Failure{
				Misconception: "dies-with-the-first-caller",
				Happened:      "The first caller had a 10ms timeout and the second had 5s. A start needs 100ms.",
				Got:           fmt.Sprintf("the second caller got: %v", err), Want: "the PID",
				Lesson: "A caller that still has time must get the PID. Check that the shared start runs with a context that the " +
					"first caller can't cancel.",
				Read: "timeouts-and-cancellation",
			})
		}
		w.need(pid, err)
		w.once(user1, 1, story.Failure{Happened: "Two callers shared a start, and one of them timed out.", Lesson: "The start must continue for the remaining caller.", Read: "timeouts-and-cancellation"})
		if !s.Is(short.err, context.DeadlineExceeded) || !s.Is(short.err, actor.ErrNotDelivered) || short.after != 10*time.Millisecond {
			s.Fatal(story.Failure{
				Misconception: "waits-out-the-start",
				Happened:      "The first caller had a 10ms timeout. A start needs 100ms.",
				Got:           fmt.Sprintf("after %v: %v, error %v", short.after, short.pid, short.err), Want: "after 10ms: an error matching context.DeadlineExceeded and actor.ErrNotDelivered",
				Lesson: "A call must return when its context is done. Use select to wait for the start or the context, whichever comes first.",
				Otherwise: "A caller that times out must return at its deadline, with an error that matches both ctx.Err() and " +
					"actor.ErrNotDelivered.",
				Read: "timeouts-and-cancellation",
			}.If(short.after > 10*time.Millisecond))
		}
	})
}

func TestLocate_AllCallersTimeOut(t *testing.T) {
	story.Bubble(t, "A start is still tracked after all its callers have timed out.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		w.locate(n1, user2)
		w.ignoreCancel = true
		w.await(w.call(n1, user1, 10*time.Millisecond))
		s.Note("callers", "time out")
		story.Advance(10 * time.Millisecond)
		got := w.locate(n1, user1)
		story.Advance(time.Second)
		forgets := story.Failure{
			Misconception: "forgets-what-nobody-waits-for",
			Happened:      "A caller timed out during a start that can't be canceled. Another caller arrived before the start finished.",
			Lesson:        "The start keeps running when its callers stop waiting. Track it until it returns, because it may still produce an actor.",
			Read:          "timeouts-and-cancellation",
		}
		w.once(user1, 1, forgets)
		if again := w.locate(n1, user1); !again.Equal(got) {
			forgets.Got, forgets.Want = again, got
			s.Fatal(forgets)
		}
	})
}

func TestEnded_AllowsReactivation(t *testing.T) {
	story.Bubble(t, "A stopped actor is replaced on the next lookup, and a late Ended call does no harm.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		first := w.locate(n1, user1)
		w.end(user1)
		w.notifyEnded(n1, user1, first)
		w.notifyEnded(n1, cart1, first) // an identity that n1 has never seen
		w.settle()
		second := w.locate(n1, user1)
		w.once(user1, 2, story.Failure{
			Happened: "user/1 stopped and was looked up again.",
			Lesson: "After Ended, a lookup must start a new actor. Check that Ended removes the entry, and compares PIDs with " +
				"Equal instead of ==.",
			Read: "when-an-actor-stops",
		})
		w.notifyEnded(n1, user1, first)
		w.settle()
		w.locate(n1, user1)
		w.once(user1, 2, story.Failure{
			Misconception: "ended-by-name",
			Happened:      fmt.Sprintf("Ended was called again for %s after %s had replaced it. The next lookup started a third actor.", first.ID, second.ID),
			Lesson:        "Ended refers to one activation of user/1, not to the identity. Remove the entry only if the PID matches.",
			Read:          "when-an-actor-stops",
		})
	})
}

func TestEnded_LateDuringNextStart(t *testing.T) {
	story.Bubble(t, "A late Ended for an old actor does not affect the start of its successor.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		first := w.locate(n1, user1)
		w.end(user1)
		w.notifyEnded(n1, user1, first)
		w.settle()

		next := w.call(n1, user1, timeout)
		story.Advance(time.Millisecond)
		w.notifyEnded(n1, user1, first)
		w.settle()
		w.need(w.answer(next))

		w.locate(n1, user1)
		if times, _ := w.started(user1); times > 2 {
			s.Fatal(story.Failure{
				Misconception: "any-ended-ends-the-start",
				Happened:      fmt.Sprintf("After a second Ended for %s, a lookup started an extra actor.", first.ID),
				Lesson:        "During a start, you don't know the new actor's PID yet, so you can't tell whether Ended means that actor. Decide once Start has returned.",
				Read:          "when-an-actor-stops",
			})
		}
		w.once(user1, 2, story.Failure{
			Happened: fmt.Sprintf("Ended was called twice for %s, and user/1 was looked up after each call.", first.ID),
			Lesson:   "After an actor has ended, the next lookup must start one new actor, and later lookups must return it.",
			Read:     "when-an-actor-stops",
		})
	})
}

func TestEnded_BeforeStartReturns(t *testing.T) {
	story.Bubble(t, "An actor that stops before Start returns is not kept in the table.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		w.locate(n1, user2)
		w.ready = func(n *node, id cluster.Identity, pid *actor.PID) {
			if times, _ := w.started(id); times == 1 {
				w.end(id)
				former := actor.NewPID(pid.Address, "user/1#0") // an earlier activation, reported late
				for _, ended := range []*actor.PID{pid, former} {
					select {
					case <-w.notifyEnded(n, id, ended):
					case <-w.over:
					}
				}
			}
		}
		w.start = func(cluster.Identity, int) (time.Duration, error) { return 0, nil }
		w.await(w.call(n1, user1, timeout)) // any result is acceptable
		story.Advance(time.Millisecond)
		got := w.locate(n1, user1)
		w.once(user1, 2, story.Failure{
			Misconception: "remembers-the-dead",
			Happened:      fmt.Sprintf("user/1 stopped immediately, so Ended was called before Start returned. The next caller got %s.", got.ID),
			Lesson: "An actor can stop before you learn its PID. Remember Ended calls that arrive during a " +
				"start, and compare their PIDs with Equal. Both == and slices.Contains compare only the pointers.",
			Otherwise: "After an actor has ended, the next lookup must start one new actor and return its PID.",
			Read:      "when-an-actor-stops",
		}.If(got.ID == "user/1#1"))
	})
}

// Limitation: members that disagree on the owner start two actors.
func TestLimitation_StaleViewDuplicatesActor(t *testing.T) {
	story.Seeds(t, 10, "A member with a stale view starts an actor that is already active elsewhere.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		w.start = func(cluster.Identity, int) (time.Duration, error) { return 10 * time.Millisecond, nil }
		late := w.nodes[1+rng.IntN(2)]
		w.locate(w.nodes[0], user1)
		w.place(func(asked *node, _ cluster.Identity) (cluster.Member, error) {
			if asked == late {
				return late.self, nil
			}
			return w.nodes[0].self, nil
		})
		s.Note(late.self.ID, "sees itself as the owner of user/1")
		w.await(w.call(late, user1, timeout))
		_, peak := w.started(user1)
		s.Note("", "activations of user/1 at the same time: %d", peak)
	})
}
