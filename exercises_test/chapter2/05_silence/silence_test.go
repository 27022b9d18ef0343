package silence_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

const ms = time.Millisecond

func TestSet_StartsTimer(t *testing.T) {
	story.Bubble(t, "The timeout fires even if the actor never receives a message.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		w.advance(1500 * ms)
		w.expect(story.Failure{
			Misconception: "begins-with-the-next-message",
			Happened:      "An actor set a receive timeout of 1s and received no messages.",
			Lesson: "No timeout arrived. Check that Set starts a timer, that the timer calls ring, and that Due accepts the " +
				"number that ring was given.",
			Otherwise: "The timeouts came at the wrong times. One must arrive each time the actor has been idle for the full " +
				"duration.",
			Read: "setting-the-timeout",
		}.If(len(w.timeouts) == 0), time.Second)
		w.set(time.Second) // at 1.5s
		w.advance(700 * ms)
		w.expect(story.Failure{
			Misconception: "the-same-is-no-change",
			Happened:      "An actor with a receive timeout of 1s set it to 1s again at 1.5s.",
			Lesson:        "Set always restarts the timer, even if the duration hasn't changed.",
			Otherwise: "The timeouts came at the wrong times. Set, and every message that isn't quiet, must restart the full " +
				"duration.",
			Read: "setting-the-timeout",
		}.If(slices.Contains(w.timeouts, 2*time.Second)), time.Second)
	})
}

func TestSet_RepeatsWhileIdle(t *testing.T) {
	story.Bubble(t, "The timeout repeats for as long as the actor stays idle.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		w.advance(3500 * ms)
		w.expect(story.Failure{
			Misconception: "rings-once",
			Happened:      "An actor set a receive timeout of 1s and received no messages for 3.5s.",
			Lesson: "The timeout must repeat while the actor stays idle. Check that handling a ReceiveTimeout starts the next " +
				"timer.",
			Otherwise: "The timeouts came at the wrong times. One must arrive each time the actor has been idle for the full " +
				"duration.",
			Read: "setting-the-timeout",
		}.If(len(w.timeouts) == 1), time.Second, 2*time.Second, 3*time.Second)
	})
}

func TestHandled_ResetsTimer(t *testing.T) {
	story.Bubble(t, "Each message resets the timeout.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		for n := range 5 {
			w.advance(700 * ms)
			w.work(fmt.Sprint("m", n), 0)
		}
		w.advance(1500 * ms)
		w.expect(story.Failure{
			Misconception: "a-clock-and-no-silence",
			Happened:      "An actor set a receive timeout of 1s. It received a message every 0.7s, the last one at 3.5s.",
			Lesson: "A timeout is due only after a full second without a message. Check that Handled restarts the timer and makes " +
				"earlier alarms stale.",
			Otherwise: "The timeouts came at the wrong times. Set, and every message that isn't quiet, must restart the full " +
				"duration.",
			Read: "resetting-the-timer",
		}.If(len(w.timeouts) > 1), 4500*ms)
	})
}

func TestHandled_IgnoresQuietMessages(t *testing.T) {
	story.Bubble(t, "Health checks and lifecycle messages do not reset the timeout.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		for _, m := range []any{&actor.Started{}, probe{}, &actor.Terminated{}, probe{}} {
			w.advance(300 * ms)
			w.work(m, 0)
		}
		w.advance(300 * ms)
		w.expect(story.Failure{
			Misconception: "everything-breaks-it",
			Happened:      "An actor set a receive timeout of 1s and received a quiet message every 0.3s.",
			Lesson: "No timeout arrived. A quiet message must not restart the timer, or health checks would keep every actor busy " +
				"forever.",
			Otherwise: "The timeouts came at the wrong times. A quiet message must neither restart the timer nor make an alarm " +
				"stale.",
			Read: "resetting-the-timer",
		}.If(len(w.timeouts) == 0), time.Second)
	})
}

func TestHandled_QuietMessageKeepsAlarm(t *testing.T) {
	story.Bubble(t, "An alarm that fires during a quiet message is still valid.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		w.work(probe{}, 1200*ms)
		w.advance(500 * ms)
		w.expect(story.Failure{
			Misconception: "quiet-makes-it-stale",
			Happened:      "An actor set a receive timeout of 1s, then spent 1.2s on a health check.",
			Lesson:        "No one has used the actor, so the queued alarm is still valid. A quiet message must change nothing.",
			Otherwise: "The timeouts came at the wrong times. A quiet message must neither restart the timer nor make an alarm " +
				"stale.",
			Read: "resetting-the-timer",
		}.If(len(w.timeouts) == 0), 1200*ms)
	})
}

func TestDue_BusyActorIsNotIdle(t *testing.T) {
	story.Bubble(t, "An actor is not idle while it is handling a message, however long that takes.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		w.work("a report", 5500*ms)
		w.advance(1500 * ms)
		w.expect(story.Failure{
			Misconception: "work-is-silence",
			Happened:      "An actor set a receive timeout of 1s, then spent 5.5s handling one message.",
			Lesson: "An alarm that fires while the actor is busy is stale once that message has been handled, so Due must reject " +
				"it.",
			Otherwise: "The next timeout must arrive one full duration after the handler has finished.",
			Read:      "stale-alarms",
		}.If(slices.Contains(w.timeouts, 5500*ms)), 6500*ms)
	})
}

func TestSet_InvalidatesEarlierAlarms(t *testing.T) {
	story.Bubble(t, "Set invalidates alarms from the previous setting.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		<-time.After(1200 * ms)
		w.set(10 * time.Second) // from the handler of a quiet message
		w.work(&actor.Terminated{}, 0)
		w.advance(2 * time.Second)
		w.expect(story.Failure{
			Misconception: "the-old-alarm-counts",
			Happened:      "An actor had a receive timeout of 1s. The alarm fired while it was busy, and then it changed the timeout to 10s.",
			Lesson:        "Stopping a timer doesn't remove an alarm that is already in the mailbox. Use the number to recognize stale alarms.",
			Otherwise:     "After Set, no timeout may arrive until the new duration has passed.",
			Read:          "stale-alarms",
		}.If(slices.Contains(w.timeouts, 1200*ms)))
		w.advance(8500 * ms)
		w.expect(story.Failure{Happened: "An actor set a timeout of 10s at 1.2s.", Lesson: "The new timeout must fire 10s after the call to Set.", Read: "setting-the-timeout"}, 11200*ms)
	})
}

func TestSet_InvalidatesAlarmThatIsFiring(t *testing.T) {
	// A test can't hold a timer's goroutine before its first statement. A bubble orders simultaneous timers at
	// random, and on one processor, Set runs between the firing and the callback in about half of the rounds.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	story.Bubble(t, "Set invalidates an alarm that has fired but is not in the mailbox yet.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		for range 500 {
			_ = w.Set(time.Second)
			<-time.After(time.Second)
			queued := len(w.alarms)
			_ = w.Set(time.Hour)
			synctest.Wait()
			for n := 0; len(w.alarms) > 0; n++ {
				if number := <-w.alarms; w.Due(number) {
					s.Note("", "Set(1h), at the instant when the 1s timer fires")
					s.Note("timer", "calls ring(%d)", number)
					s.Note("actor", "Due(%d) returns true", number)
					s.Fatal(story.Failure{
						Misconception: "the-callback-runs-at-once",
						Happened: "An actor changed its timeout from 1s to an hour just as the timer fired. Due accepted that " +
							"timer's alarm.",
						Lesson: "Due rejects an alarm that was queued before Set, but this one was queued just after. Check whether " +
							"the timer's function reads the number when it runs: by then, Set may have changed it, even under " +
							"a mutex. Copy the number before you start the timer.",
						Otherwise: "After Set, Due must return false for every alarm of an earlier timer.",
						Read:      "stale-alarms",
					}.If(n >= queued && rejectsQueuedAlarm(w)))
				}
			}
		}
	})
}

// rejectsQueuedAlarm reports whether Due rejects an alarm that was in the mailbox before a call to Set.
func rejectsQueuedAlarm(w *world) bool {
	for len(w.alarms) > 0 {
		<-w.alarms
	}
	_ = w.Set(time.Second)
	<-time.After(1200 * ms)
	_ = w.Set(time.Hour)
	return len(w.alarms) > 0 && !w.Due(<-w.alarms)
}

func TestSet_ZeroDisablesTimeout(t *testing.T) {
	story.Bubble(t, "Set(0) disables the timeout.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		w.advance(500 * ms)
		w.set(0)
		w.work("m1", 0)
		w.advance(10 * time.Second)
		w.expect(story.Failure{
			Misconception: "zero-is-at-once",
			Happened:      "An actor set a timeout of 1s, then called Set(0) at 0.5s.",
			Lesson: "After Set(0), no timeout may arrive. Check that the old alarm becomes stale, and that no new timer starts: " +
				"one with a zero duration fires immediately.",
			Otherwise: "After Set(0), the actor must receive no timeouts, whatever it handles later.",
			Read:      "setting-the-timeout",
		}.If(len(w.timeouts) > 0 && w.timeouts[0] < time.Second))
		s.Note("", "a second actor:")
		w = newWorld(t, s)
		w.set(time.Second)
		<-time.After(1200 * ms)
		w.set(0) // from the handler of m1
		w.work("m1", 0)
		w.advance(2 * time.Second)
		w.expect(story.Failure{
			Misconception: "without-a-timer-nothing-rings",
			Happened:      "An actor had a receive timeout of 1s. The alarm fired while it was busy, and then it called Set(0).",
			Lesson:        "The timer is gone, but its alarm is still in the mailbox. How does Due know that it is stale?",
			Otherwise:     "After Set(0), the actor must receive no timeouts, whatever it handles later.",
			Read:          "stale-alarms",
		}.If(slices.Contains(w.timeouts, 1200*ms)))
	})
}

func TestSet_RejectsNegativeDuration(t *testing.T) {
	story.Bubble(t, "Set returns an error for a negative duration, and changes nothing.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.work("m1", 0) // must work before the first call to Set
		w.set(time.Second)
		w.advance(400 * ms)
		if s.Did("Set(-1s)", w.Set(-time.Second)) == nil {
			s.Fatal(story.Failure{Happened: "An actor called Set with -1s.", Got: "no error", Want: "an error", Lesson: "A negative duration is a bug in the caller, so report it.", Read: "setting-the-timeout"})
		}
		w.advance(1200 * ms)
		w.expect(story.Failure{
			Misconception: "rejects-too-late",
			Happened:      "An actor set a timeout of 1s. At 0.4s, it called Set with -1s, which is an error.",
			Lesson:        "A failed call must leave the running timer alone. Check the argument before you change anything.", Read: "setting-the-timeout",
		}, time.Second)
	})
}

func TestHandled_OneTimerAtATime(t *testing.T) {
	story.Bubble(t, "Only one timer is running after a hundred messages, and none after Set(0).", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		for range 100 {
			w.work("m", ms)
		}
		w.advance(1050 * ms)
		f := story.Failure{
			Misconception: "forgets-to-stop",
			Happened:      "An actor with a receive timeout of 1s handled a hundred messages in 0.1s, then went idle.",
			Got:           fmt.Sprint(w.rung, " alarms"), Want: "1 alarm",
			Lesson: "Every timer that you don't stop fires. At a thousand messages per second, that adds another thousand " +
				"messages per second.",
			Otherwise: "No alarm fired. The timer must call ring once the actor has been idle for the full duration.",
			Read:      "one-timer-per-actor",
		}
		if w.rung != 1 {
			s.Fatal(f.If(w.rung > 1))
		}
		w.set(0)
		w.advance(time.Minute)
		if w.rung != 1 {
			f.Happened, f.Got, f.Want = "The actor disabled its timeout.", fmt.Sprint(w.rung-1, " more alarms"), "none"
			s.Fatal(f)
		}
	})
}

func TestSet_OneTimerAtATime(t *testing.T) {
	story.Bubble(t, "Set stops the previous timer.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.set(time.Second)
		w.set(time.Minute)
		if w.advance(1500 * ms); w.rung > 0 {
			s.Fatal(story.Failure{
				Misconception: "set-leaves-the-old-timer",
				Happened:      "An actor changed its timeout from 1s to a minute.",
				Got:           "an alarm within 1.5s", Want: "no alarm",
				Lesson: "No alarm may fire before the new timeout. Check that Set stops the old timer, and starts the new one " +
					"with the new duration.",
				Read: "one-timer-per-actor",
			})
		}
	})
}

// A receive timeout may be delivered late.
func TestLimitation_TimeoutMayArriveLate(t *testing.T) {
	story.Seeds(t, 10, "A busy actor receives its timeout late.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		w.set(time.Second)
		busy := time.Duration(1100+rng.IntN(20_000)) * ms
		w.work(&actor.Terminated{}, busy)
		w.advance(ms)
		s.Note("", "the timeout is 1s, and the actor received it at %v", w.timeouts)
	})
}
