package eviction_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestOptional_IgnoresQuietMessages(t *testing.T) {
	story.Optional(t, func() bool { return begunIn(t).quiet })
	story.Bubble(t, "Health checks and lifecycle messages don't count as use.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, byIdle)
		w.lingers = true
		began := w.now()
		w.start(user(1))
		awake := story.Failure{
			Happened: "user/1 received only health checks and receive timeouts, once a second.",
			Lesson:   "A health check doesn't mean that the actor is in use. If it reset the idle time, no actor would ever be evicted.",
			Read:     "quiet-messages",
		}
		w.queue(user(1), probe{}) // never handled
		for range 12 {
			w.pass(sweep)
			if w.stops() == 0 {
				w.use(user(1), probe{})
				w.use(user(1), &actor.ReceiveTimeout{})
			}
		}
		w.evicted(user(1), began, awake)
		if w.Deliver(user(1), probe{}) || len(w.end(user(1))) > 0 {
			awake.Happened = "A health check arrived while user/1 was stopping, and was buffered. That would start a new activation for no reason."
			s.Fatal(awake)
		}
	})
}

func TestOptional_LimitEvictsLeastRecentlyUsed(t *testing.T) {
	story.Optional(t, func() bool { return begunIn(t).limit })
	story.Bubble(t, "When there are too many actors, the least recently used are evicted.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, eviction.Policy{Sweep: sweep, Most: 3})
		w.lingers = true
		for n := 1; n <= 3; n++ {
			w.start(user(n))
			<-time.After(time.Millisecond)
		}
		w.pass(sweep)
		w.queue(user(2), "work")
		w.pass(sweep)
		for n := 4; n <= 5; n++ {
			<-time.After(time.Millisecond)
			w.start(user(n))
		}
		<-time.After(time.Millisecond)
		w.use(user(1), "m")
		w.pass(sweep)
		least := story.Failure{
			Misconception: "first-in-first-out",
			Happened:      "The limit is three. user/1 to user/5 started in that order. Then user/1 was used, and user/2 is busy.",
			Got:           w.stoppedNames(), Want: "user/3 and user/4",
			Lesson:    "The oldest actor may also be the busiest. The least recently used one is the best guess at which won't be needed.",
			Otherwise: "Over the limit, a sweep must stop just enough actors, least recently used first, and never a busy one.",
			Read:      "limiting-the-number-of-actors",
		}.If(w.stoppedNames() == "[user/1 user/3]")
		if names(w.order()[:min(2, w.stops())]) != "[user/3 user/4]" {
			s.Fatal(least)
		}
		w.pass(5 * sweep)
		if w.stops() > 2 {
			stopped := w.stoppedNames()
			before := w.stops()
			w.start(user(6)) // within the limit, unless the stopping actors count
			w.pass(sweep)
			s.Fatal(story.Failure{
				Misconception: "counts-the-dying",
				Happened:      "The limit is three, and five actors were active. Two are stopping, which takes five sweeps.",
				Got:           stopped, Want: "[user/3 user/4]",
				Lesson: "The sweeps must stop only enough actors to reach the limit. Check whether you count the ones that are " +
					"already stopping.",
				Otherwise: least.Otherwise,
				Read:      "limiting-the-number-of-actors",
			}.If(w.stops() > before))
		}
		w.start(user(6))
		w.pass(sweep)
		if got, want := w.stoppedNames(), "[user/3 user/4 user/5]"; got != want {
			s.Fatal(story.Failure{Happened: "The limit is three. user/1, user/2, user/5 and user/6 are active, and user/2 is busy.", Got: got, Want: want, Lesson: "One actor over the limit means one more eviction.", Read: "limiting-the-number-of-actors"})
		}
	})
}

func TestOptional_IdleEvictionCountsTowardLimit(t *testing.T) {
	story.Optional(t, func() bool { return begunIn(t).limit })
	story.Bubble(t, "Evicting an idle actor also counts toward the limit in the same sweep.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, eviction.Policy{Idle: idle, Sweep: sweep, Most: 3})
		w.lingers = true
		w.start(user(1))
		w.start(user(2))
		w.pass(idle + tick) // now idle long enough, but not yet swept
		for n := 3; n <= 5; n++ {
			w.start(user(n))
		}
		w.pass(sweep)
		if got, want := w.stoppedNames(), "[user/1 user/2]"; got != want {
			s.Fatal(story.Failure{
				Misconception: "two-reasons-two-actors",
				Happened:      "Five actors are active, and the limit is three. user/1 and user/2 have been idle for 10s. The others have just started.",
				Got:           got, Want: want,
				Lesson: "A sweep must stop the idle actors, and then only as many others as the limit requires. Check that you " +
					"count again after each eviction.",
				Read: "limiting-the-number-of-actors",
			})
		}
	})
}

func TestOptional_LimitSparesBusyActors(t *testing.T) {
	story.Optional(t, func() bool { return begunIn(t).limit })
	story.Bubble(t, "Actors over the limit are evicted only once they have finished their work.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, eviction.Policy{Sweep: sweep, Most: 1})
		for n := range 2 {
			w.start(user(n))
			w.queue(user(n), "work")
		}
		w.pass(2 * sweep)
		busy := story.Failure{
			Happened: "Two actors are active, the limit is one, and both are busy.",
			Lesson:   "Never evict a busy actor.",
			Read:     "limiting-the-number-of-actors",
		}
		w.spared(user(0), busy)
		w.spared(user(1), busy)
		if tryOptionalRules(t.Context()).quiet {
			w.use(user(0), probe{})
			w.pass(sweep)
			w.spared(user(0), story.Failure{Misconception: "a-quiet-message-is-work-done", Happened: "user/0 handled a health check while another message was still queued.",
				Lesson: "A quiet message was never counted as pending, so handling it must not reduce the count.", Read: "quiet-messages"})
		}
		w.handle(user(1), "work")
		if w.pass(sweep); w.stoppedNames() != "[user/1]" {
			busy.Happened = "Two actors are active, the limit is one, and user/0 is busy."
			busy.Got, busy.Want, busy.Lesson = w.stoppedNames(), "[user/1]", "user/1 has finished its work, so it can be evicted."
			s.Fatal(busy)
		}
	})
}

func TestOptional_LimitCountsFromEndOfWork(t *testing.T) {
	story.Optional(t, func() bool { return begunIn(t).limit })
	story.Bubble(t, "The least recently used actor is the one that has been idle the longest.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, eviction.Policy{Sweep: sweep, Most: 1})
		w.start(user(1))
		w.queue(user(1), "slow work")
		w.pass(tick)
		w.start(user(2))
		w.use(user(2), "quick work")
		w.pass(tick)
		w.handle(user(1), "slow work")
		w.pass(tick)

		if got := w.stoppedNames(); got != "[user/2]" {
			s.Fatal(story.Failure{
				Misconception: "used-when-it-arrived",
				Happened:      "The limit is one. user/1 got its message first, but finished it last.",
				Got:           got, Want: "[user/2]",
				Lesson:    "An actor is in use until it has finished its message. Check which time you sort the actors by.",
				Otherwise: "Over the limit, a sweep must stop just enough actors, least recently used first.",
				Read:      "limiting-the-number-of-actors",
			}.If(got == "[user/1]"))
		}
	})
}

// optionalRules says which rules of the optional round the learner has begun. The tests hold the code to those.
type optionalRules struct{ quiet, limit bool }

// most returns n as a Policy.Most, or no limit if the learner has not begun that rule.
func (r optionalRules) most(n int) int {
	if !r.limit {
		return 0
	}
	return n
}

// begunIn is like tryOptionalRules, for a test that is not in a bubble.
func begunIn(t *testing.T) (begun optionalRules) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { begun = tryOptionalRules(t.Context()) })
	return begun
}

// tryOptionalRules looks for any effect of those rules, on Passivators of its own.
func tryOptionalRules(ctx context.Context) (begun optionalRules) {
	// stopsOne lets prepare call a new Passivator, and reports whether its first sweep stops an actor.
	stopsOne := func(policy eviction.Policy, prepare func(p *eviction.Passivator)) (*eviction.Passivator, bool) {
		var stopped atomic.Bool
		p := eviction.New(policy, func(cluster.Identity) { stopped.Store(true) })
		for n := range 3 {
			_ = p.Started(user(n)) // an actor that is rejected isn't stopped either
		}
		prepare(p)

		ctx, cancel := context.WithTimeout(ctx, sweep+tick)
		defer cancel()
		p.Run(ctx)
		return p, stopped.Load()
	}

	_, begun.limit = stopsOne(eviction.Policy{Sweep: sweep, Most: 1}, func(*eviction.Passivator) {})

	soon := eviction.Policy{Idle: tick, Sweep: sweep}
	_, isNotWork := stopsOne(soon, func(p *eviction.Passivator) {
		for n := range 3 {
			p.Deliver(user(n), probe{})
		}
	})
	stopping, _ := stopsOne(soon, func(*eviction.Passivator) {})
	begun.quiet = isNotWork || !stopping.Deliver(user(0), probe{})
	return begun
}
