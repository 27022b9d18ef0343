package eviction_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. An actor may be idle for 10s, and there is a sweep every second.
func TestRun_StopsActorAfterTenIdleSeconds(t *testing.T) {
	story.Bubble(t, "An actor that has been idle for 11s is stopped, and one that has been idle for 6s is not.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, eviction.Policy{Idle: 10 * time.Second, Sweep: time.Second})

		w.start(user(1))
		w.pass(5 * time.Second)
		w.start(user(2))
		w.pass(6 * time.Second)

		if got := w.stoppedNames(); got != "[user/1]" {
			s.Fatal(story.Failure{
				Happened: "user/1 has been idle for 11s, and user/2 for 6s.",
				Got:      "stopped " + got, Want: "stopped [user/1]",
				Lesson: "A sweep must stop exactly the actors that have been idle for Policy.Idle, even if they never received a message.",
				Read:   "when-an-actor-is-idle",
			})
		}
	})
}

// byIdle evicts idle actors and sets no limit on their number.
var byIdle = eviction.Policy{Idle: idle, Sweep: sweep}

// probe is a health check, which marks itself as a quiet message.
type probe struct{}

func (probe) NotInfluenceReceiveTimeout() {}

func (probe) String() string { return "a health check" }

func TestStarted_RejectsSecondActivation(t *testing.T) {
	story.Bubble(t, "A new activation may start only after the previous one has ended.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, byIdle)
		w.lingers = true
		w.start(user(1))
		w.start(user(2))
		w.start(cluster.NewClusterIdentity("order", "1")) // a different kind, so a different actor
		if err := s.Did("Started(user/1) again", w.Started(user(1))); err == nil {
			s.Fatal(story.Failure{Happened: "Started accepted a second actor for user/1 while the first was active.", Got: "no error", Want: "an error", Lesson: "An identity may have only one activation at a time.", Read: "one-activation-at-a-time"})
		}
		w.pass(idle + 2*sweep)
		if err := s.Did("Started(user/1) while it is stopping", w.Started(user(1))); err == nil {
			s.Fatal(story.Failure{
				Misconception: "gone-before-it-has-ended",
				Happened:      "Started accepted a second actor for user/1 while the first was still stopping.",
				Got:           "no error", Want: "an error",
				Lesson: "A stopping actor still has to drain its mailbox and save its state. Until Ended is called, a " +
					"second actor would be working on the same state.",
				Read: "one-activation-at-a-time",
			})
		}
		w.end(user(1))
		w.start(user(1))
		w.start(user(3))
		w.end(user(3)) // stops on its own
		w.start(user(3))
		if held := w.end(user(4)); w.Deliver(user(4), "hello") || len(held) > 0 {
			s.Fatal(story.Failure{Happened: "A message was buffered for user/4, which has no actor.", Got: held, Want: "nothing", Lesson: "An identity with no actor is not stopping, so there is nothing to buffer.", Read: "messages-that-arrive-while-an-actor-is-stopping"})
		}
		w.Handled(user(4), "hello")
		w.Handled(user(5), "hello")
		w.Deliver(user(6), "hello")
		s.Note("", "user/4, user/5 and user/6 get messages but have no actor")
		w.pass(idle + sweep)
		for n := 4; n <= 6; n++ {
			w.spared(user(n), story.Failure{
				Misconception: "a-message-makes-an-actor",
				Happened:      fmt.Sprintf("stop was called for %s, which has no actor.", user(n)),
				Lesson: "An actor that doesn't exist never ends, so a record that Deliver or Handled creates " +
					"for it would leak. Create records only in Started.", Read: "unknown-identities",
			})
			w.start(user(n))
		}
	})
}

func TestRun_EvictsIdleActors(t *testing.T) {
	story.Bubble(t, "An actor that has been idle for 10s is stopped at the next sweep.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, byIdle)
		w.lingers = true
		first := w.now()
		w.start(user(1))
		w.start(user(3))
		w.pass(5 * time.Second)
		second := w.now()
		w.start(user(2))
		w.use(user(3), "m")
		for range 5 {
			w.pass(5 * time.Second)
			w.use(user(3), "m")
		}
		third := w.now()
		late := story.Failure{
			Lesson: "A sweep must stop exactly the actors that have been idle for Policy.Idle, measured from their last use, or " +
				"from their start if they were never used.",
			Read: "when-an-actor-is-idle",
		}
		late.Happened = fmt.Sprintf("user/1 started at %v and received no messages.", first)
		w.evicted(user(1), first, late)
		late.Happened = fmt.Sprintf("user/2 started at %v and received no messages.", second)
		w.evicted(user(2), second, late)
		late.Happened = "user/3 received a message every 5s."
		w.spared(user(3), late)
		w.pass(idle + sweep)
		late.Happened = fmt.Sprintf("user/3 received its last message at %v.", third)
		if !w.wasStopped(user(3)) {
			w.pass(3 * idle) // tells late from never
		}
		if !w.wasStopped(user(3)) {
			late.Misconception = "busy-for-ever"
			late.Happened = fmt.Sprintf("The unused actors were stopped on time. user/3 finished handling its last message at %v, "+
				"and was still active at %v.", third, w.now())
			late.Lesson = "Only user/3 went through Deliver and Handled. After Handled, does it still count as having a message to handle?"
		}
		w.evicted(user(3), third, late)
	})
}

func TestRun_ZeroPolicyEvictsNothing(t *testing.T) {
	story.Bubble(t, "A policy without Idle or Most never evicts an actor.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, eviction.Policy{Sweep: sweep})
		w.start(user(1))
		w.start(user(2))
		w.pass(time.Minute)
		if got := w.stoppedNames(); got != "[]" {
			s.Fatal(story.Failure{Happened: "The policy sets neither Idle nor Most.", Got: "stopped " + got, Want: "no actors stopped", Lesson: "A zero Idle means no idle timeout, and a zero Most means no limit.", Read: "when-an-actor-is-idle"})
		}
	})
}

func TestRun_KeepsBusyActors(t *testing.T) {
	story.Bubble(t, "An actor is not idle while a message is queued or being handled, however long that takes.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, byIdle)
		w.start(user(1))
		w.start(user(3)) // stays idle, to expose an early eviction that has nothing to do with messages
		w.queue(user(1), "m1")
		w.queue(user(1), "m2")
		_ = w.Started(user(1)) // rejected, and must have no effect
		w.pass(3 * idle)
		waiting := story.Failure{
			Misconception: "queued-is-idle",
			Happened:      "user/1 had two messages queued. The first took 30s to handle.",
			Lesson:        "An actor is busy until every delivered message has been handled, and a busy actor must not be stopped.",
			Read:          "when-an-actor-is-idle",
		}
		w.spared(user(1), waiting)
		w.handle(user(1), "m1")
		w.pass(3 * idle)
		waiting.Happened = "user/1 had handled one of two messages and was busy with the other."
		w.spared(user(1), waiting)
		done := w.now()
		w.handle(user(1), "m2")
		w.pass(idle - sweep)
		w.spared(user(1), story.Failure{
			Misconception: "the-work-does-not-count",
			Happened:      fmt.Sprintf("user/1 was busy with a message until %v, and idle after that.", done),
			Lesson:        "Idle time must start when the handler returns. Check that Handled records the time.",
			Read:          "when-an-actor-is-idle",
		})
		w.pass(2 * sweep)
		w.evicted(user(1), done, story.Failure{Happened: fmt.Sprintf("user/1 was idle from %v.", done), Lesson: "Once an actor has finished its work, it becomes idle like any other.", Read: "when-an-actor-is-idle"})

		w.start(user(2))
		w.queue(user(2), "never handled")
		w.end(user(2)) // stops on its own
		again := w.now()
		w.start(user(2))
		w.pass(idle + sweep)
		w.evicted(user(2), again, story.Failure{
			Happened: fmt.Sprintf("user/2 ended with a message in its queue. It started again at %v and received no messages.", again),
			Lesson:   "A new activation must not inherit the previous one's pending work.", Read: "when-an-actor-is-idle",
		})
	})
}

func TestDeliver_BuffersWhileStopping(t *testing.T) {
	story.Bubble(t, "Messages that arrive while an actor is stopping go to the next activation, once and in order.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, byIdle)
		w.lingers = true
		w.start(user(1))
		w.start(user(2))
		w.pass(idle + sweep)
		gap := story.Failure{
			Misconception: "a-dead-letter-in-the-gap",
			Happened:      "Three messages arrived for user/1 while it was stopping.",
			Lesson: "Deliver must buffer messages while an actor is stopping, and Ended must return them in order. Behind the " +
				"poison pill, they would never be handled.",
			Read: "messages-that-arrive-while-an-actor-is-stopping",
		}
		for _, m := range []string{"m1", "m2", "m3"} {
			w.pass(tick)
			s.Note("user/1", "gets %s", m)
			if !w.Deliver(user(1), m) {
				gap.Got, gap.Want = m+" is queued for an actor that is stopping", "buffered"
				s.Fatal(gap)
			}
			_ = w.Started(user(1)) // rejected, and must have no effect
		}
		const many = 1100
		other := true
		for n := range many {
			other = w.Deliver(user(2), n) && other
		}
		s.Note("user/2", "gets %d messages", many)
		held := w.end(user(1))
		if gap.Got, gap.Want = fmt.Sprint(held), "[m1 m2 m3]"; gap.Got != gap.Want {
			s.Fatal(gap)
		}
		w.start(user(1))
		w.use(user(1), "m")
		w.pass(idle + sweep)
		if twice := fmt.Sprint(w.end(user(1))); twice != "[]" {
			s.Fatal(story.Failure{
				Misconception: "handed-back-twice",
				Happened:      "Ended returned three messages for the first activation of user/1. Then the second one ended, with no messages buffered.",
				Got:           twice, Want: "[]",
				Lesson: "Ended must return only the messages buffered for that activation. Check that it discards the old buffer.",
				Read:   "messages-that-arrive-while-an-actor-is-stopping",
			})
		}
		held = w.end(user(2))
		for n, m := range held {
			other = other && m == n
		}
		if !other || len(held) != many {
			s.Fatal(story.Failure{
				Misconception: "a-full-buffer-drops",
				Happened:      fmt.Sprintf("%d messages arrived for user/2 while it was stopping.", many),
				Got:           fmt.Sprintf("%d messages; all buffered and in order: %v", len(held), other), Want: "all of them, in order",
				Lesson: "Many messages can arrive during a slow save. Deliver has no way to report a full buffer, so the " +
					"buffer must not have a limit.",
				Otherwise: "Ended must return each buffered message once, in the order of arrival.",
				Read:      "messages-that-arrive-while-an-actor-is-stopping",
			}.If(len(held) < many))
		}
	})
}

func TestRun_StopMayCallEnded(t *testing.T) {
	story.Bubble(t, "stop may call Ended before it returns.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, byIdle)
		for n := range 3 {
			w.start(user(n))
		}
		w.pass(idle + sweep)
		if got := w.stoppedNames(); w.stops() != 3 {
			s.Fatal(story.Failure{Happened: "Three actors were idle for 10s.", Got: got + " stopped", Want: "all three", Lesson: "Every idle actor must be stopped.", Read: "calling-stop-safely"})
		}
		for n := range 3 {
			w.start(user(n))
		}
	})
}

func TestPassivator_HasNoGoroutines(t *testing.T) {
	story.Bubble(t, "A Passivator uses no goroutine except the one that calls Run, and does nothing after Run returns.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, byIdle)
		w.start(user(0))
		before := runtime.NumGoroutine()
		for n := 1; n <= 1000; n++ {
			if err := w.Started(user(n)); err != nil {
				s.Fatal(story.Failure{Happened: "Started rejected an actor.", Got: err, Lesson: "The thousand identities are all different.", Read: "one-activation-at-a-time"})
			}
		}
		w.pass(tick)
		more := runtime.NumGoroutine() - before
		for n := 1; n <= 1000; n++ {
			w.Ended(user(n))
		}
		if w.pass(tick); more > 0 {
			s.Fatal(story.Failure{
				Misconception: "a-ticker-for-each",
				Happened:      "A thousand actors were active.",
				Got:           fmt.Sprintf("%d extra goroutines", more), Want: "none",
				Lesson: "A per-actor goroutine has to be cleaned up however the actor ends. A single sweep over all actors is simpler and much cheaper.",
				Read:   "no-per-actor-goroutines",
			})
		}
		w.cancel()
		w.pass(tick)
		select {
		case <-w.ran:
		default:
			s.Fatal(story.Failure{Happened: "Run did not return when its context was canceled.", Lesson: "The caller controls the lifetime of Run.", Read: "no-per-actor-goroutines"})
		}
		w.pass(2 * idle)
		w.spared(user(0), story.Failure{
			Misconception: "a-ticker-for-each",
			Happened:      "Run had returned. Then user/0 was idle for 10s.",
			Lesson:        "No actor may be evicted after Run has returned.", Read: "no-per-actor-goroutines",
		})
	})
}

func TestPassivator_EveryMessageIsHandledOnce(t *testing.T) {
	story.Seeds(t, 15, "With real actors that are evicted repeatedly, every message is handled exactly once and in order.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		const users, jobs = 4, 120
		h := newHost(t, s, eviction.Policy{Idle: time.Second, Sweep: 100 * time.Millisecond, Most: 3})
		s.Need(s.Did("Started(user/0)", h.passivator.Started(user(0))), story.Failure{Happened: "Started rejected the first actor.", Lesson: "No other actor is active.", Read: "one-activation-at-a-time"})
		h.passivator.Ended(user(0))
		sent := make(map[cluster.Identity]int)
		for range jobs {
			<-time.After(time.Duration(1+rng.IntN(600_000)) * time.Microsecond)
			id := user(1 + rng.IntN(users))
			sent[id]++
			h.send(job{id, sent[id], time.Duration(1+rng.IntN(150_000)) * time.Microsecond})
			s.Settle(story.Failure{
				Misconception: "stops-under-its-lock", Happened: "A goroutine is blocked on a mutex that is never unlocked.",
				Lesson: "Decide which actors to stop while you hold the lock, and unlock before you call stop.", Read: "calling-stop-safely",
			})
			if fault := h.faults(); fault != "" {
				s.Fatal(story.Failure{
					Happened: fault + ".", Lesson: "Each activation must start after the previous one ends, and receive the messages buffered in between.", Read: "messages-that-arrive-while-an-actor-is-stopping",
				})
			}
		}
		<-time.After(time.Minute)
		h.doing.Lock()
		defer h.doing.Unlock()
		evictions := 0
		for n := 1; n <= users; n++ {
			id := user(n)
			evictions += h.ending[id]
			if got := h.done[id]; len(got) != sent[id] || !slices.IsSorted(got) {
				s.Fatal(story.Failure{
					Happened: fmt.Sprintf("%s was sent %d jobs, and was evicted %d times along the way.", id, sent[id], h.ending[id]),
					Got:      fmt.Sprintf("%d handled, in the order %v", len(got), got), Want: "each handled once, in order",
					Lesson: "Eviction must be invisible to callers. The old activation handles the queued messages, " +
						"and the new one handles the buffered ones.", Read: "messages-that-arrive-while-an-actor-is-stopping",
				})
			}
		}
		if evictions < users {
			s.Fatal(story.Failure{Happened: "Four users were idle for a minute.", Got: fmt.Sprint(evictions, " evictions"), Want: "at least four", Lesson: "Idle actors must be evicted.", Read: "when-an-actor-is-idle"})
		}
	})
}

// Limitation: Most is a soft limit.
func TestLimitation_LimitIsSoft(t *testing.T) {
	story.Seeds(t, 10, "The number of actors can exceed Most between sweeps and while the actors are busy.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		most, started := 1+rng.IntN(3), 4+rng.IntN(4)
		w := newWorld(t, s, eviction.Policy{Sweep: sweep, Most: most})
		for n := 1; n <= started; n++ {
			w.start(user(n))
			w.queue(user(n), "work")
		}
		w.pass(10 * sweep)
		s.Note("", "10s later: %d active, limit %d", started-w.stops(), most)
	})
}
