package eviction_test

import (
	"fmt"
	"testing"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestEnded_DoesNotReuseBuffer(t *testing.T) {
	story.Bubble(t, "The slice that Ended returns is not modified by later calls.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, byIdle)
		w.lingers = true
		w.start(user(1))
		w.pass(idle + sweep)
		for _, m := range []string{"m1", "m2"} {
			w.Deliver(user(1), m)
		}
		first := w.end(user(1))
		before := fmt.Sprint(first)
		w.start(user(1))
		w.pass(idle + sweep)
		w.Deliver(user(1), "m3")
		if after := fmt.Sprint(first); after != before {
			s.Fatal(story.Failure{
				Misconception: "lends-its-list",
				Happened:      "Ended returned two messages for user/1. Before the next activation handled them, it was stopped too, and m3 was buffered.",
				Got:           after + " in the returned slice", Want: before,
				Lesson: "Once you return a slice, it belongs to the caller, which may read it much later. Don't reuse its memory.", Read: "messages-that-arrive-while-an-actor-is-stopping",
			})
		}
	})
}

func TestRun_IdleEvictionCountsTowardLimit(t *testing.T) {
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
				Lesson: "Evicting the two idle actors already brings the count down to three. Check the limit again after each eviction.", Read: "limiting-the-number-of-actors",
			})
		}
	})
}
