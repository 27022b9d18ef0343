package supervision_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	supervision "github.com/protocluster/workshop/chapters/chapter2/03_supervision"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// twice allows two restarts in ten seconds.
var twice = actor.Strategy{MaxRestarts: 2, Within: 10 * time.Second}

func TestHandle_RestartResetsState(t *testing.T) {
	s := story.Begin(t, "A restarted child has fresh state.")
	by, c := supervision.New(twice), newClerk(s, "clerk")
	c.start(by)
	c.handle(by, 5)
	outcome := c.handle(by, "boom")
	c.handle(by, 1)
	if c.sum != 1 || outcome != "restarted" {
		s.Fatal(story.Failure{
			Misconception: "keeps-the-old-state",
			Happened:      "A clerk added 5 and then panicked. After its restart, it was sent 1.",
			Got:           fmt.Sprintf("%s, sum %d", outcome, c.sum), Want: "restarted, sum 1",
			Lesson:    "The failed instance's state may be corrupt in unknown ways. Only a new instance is known to be good.",
			Otherwise: "After a panic, a new instance from Produce must handle the next message, and Handle must report the restart.",
			Read:      "restarting-a-child",
		}.If(c.sum == 6))
	}
}

func TestHandle_DoesNotRetryFailedMessage(t *testing.T) {
	s := story.Begin(t, "The message that caused a failure is not retried.")
	by, c := supervision.New(twice), newClerk(s, "clerk")
	c.start(by)
	outcome := c.handle(by, "boom")
	booms := strings.Count(c.history(), "boom")
	if booms != 1 || outcome != "restarted" {
		s.Fatal(story.Failure{
			Misconception: "the-poison-again",
			Happened:      "A clerk received a message that always makes it panic.",
			Got:           fmt.Sprintf("%d attempts; %s", booms, outcome), Want: "1 attempt; restarted",
			Lesson:    "A poison message would crash the new instance too, and the first attempt may already have had side effects.",
			Otherwise: "The message that caused a panic must be handled exactly once, and the child must then be restarted.",
			Read:      "the-message-that-failed",
		}.If(booms > 1))
	}
}

func TestHandle_SendsRestartingAndStarted(t *testing.T) {
	s := story.Begin(t, "On a restart, the old instance receives Restarting and the new one receives Started.")
	by, c := supervision.New(twice), newClerk(s, "clerk")
	c.start(by)
	c.handle(by, "boom")
	f := story.Failure{
		Misconception: "forgets-the-old-one",
		Happened:      "A clerk panicked and was restarted.",
		Got:           c.history(), Want: "1:Started 1:boom 1:Restarting 2:Started",
		Lesson:    "The old instance may have a file open. Restarting is its last message and its only chance to clean up.",
		Otherwise: "The failed instance must receive Restarting, and then one new instance must receive Started.",
		Read:      "restarting-a-child",
	}
	if f = f.If(f.Got == "1:Started 1:boom 2:Started"); f.Got == "1:Started 1:boom 1:Restarting" && c.made == 2 {
		f.Misconception = "begins-without-started"
		f.Lesson = "An actor opens files and loads its state in Started. The new instance needs that just as the first one did."
	}
	if log := c.history(); strings.Contains(log, ":actor.") {
		f.Misconception, f.Lesson = "", "Send lifecycle messages as pointers, such as &actor.Restarting{}. That is the type that actors match on."
	}
	if f.Got != f.Want {
		s.Fatal(f)
	}
	if c.overlapped {
		f.Misconception, f.Got, f.Want = "produces-too-early", "Produce, then Restarting", "Restarting, then Produce"
		f.Lesson = "Produce may open the file that the old instance closes in Restarting."
		s.Fatal(f)
	}
}

func TestDecide_StopsAtRestartLimit(t *testing.T) {
	story.Bubble(t, "A child that exceeds its restart limit is stopped.", func(t *testing.T, s *story.Story) {
		by, c := supervision.New(twice), newClerk(s, "clerk")
		c.start(by)
		var outcome []string
		for range 3 {
			<-time.After(time.Second)
			outcome = append(outcome, c.handle(by, "boom"))
		}
		if fmt.Sprint(outcome) == "[restarted restarted restarted]" {
			for len(outcome) < 6 && outcome[len(outcome)-1] == "restarted" { // tells late from never
				<-time.After(time.Second)
				outcome = append(outcome, c.handle(by, "boom"))
			}
			f := story.Failure{
				Happened: fmt.Sprintf("The limit is two restarts in 10s, and a clerk failed once a second for %ds.", len(outcome)),
				Got:      outcome, Want: "[restarted restarted stopped]",
				Lesson: "The child must be restarted twice and stopped at its third failure. Check the comparison with " +
					"MaxRestarts, and which restarts you count.",
				Read: "the-restart-limit",
			}
			if outcome[len(outcome)-1] == "restarted" {
				f.Misconception = "restarts-are-not-stored"
				f.Lesson = "The limit never takes effect. Check that Decide stores each restart where its next call finds it, " +
					"keeps it for the whole window, and compares the count with the limit."
			}
			s.Fatal(f)
		}
		if got, want := fmt.Sprint(outcome), "[restarted restarted stopped]"; got != want {
			s.Fatal(story.Failure{
				Misconception: "one-too-few",
				Happened:      "The limit is two restarts in 10s, and a clerk failed three times in 3s.",
				Got:           got, Want: want,
				Lesson:    "The limit counts restarts, not failures. The second failure causes the second restart, which is allowed.",
				Otherwise: "A child must be restarted MaxRestarts times within the window, and stopped at the next failure.",
				Read:      "the-restart-limit",
			}.If(outcome[0] == "restarted" && outcome[1] == "stopped"))
		}
	})
}

func TestDecide_UsesStrategyLimits(t *testing.T) {
	story.Bubble(t, "The limit and the window come from the strategy.", func(t *testing.T, s *story.Story) {
		by, c := supervision.New(actor.Strategy{MaxRestarts: 4, Within: time.Hour}), newClerk(s, "clerk")
		c.start(by)
		for range 5 {
			<-time.After(time.Minute)
			c.handle(by, "boom")
		}
		if c.made != 5 {
			s.Fatal(story.Failure{
				Misconception: "the-window-is-ten-seconds",
				Happened:      "The limit is four restarts in an hour, and a clerk failed five times in five minutes.",
				Got:           fmt.Sprint(c.made-1, " restarts"), Want: "4 restarts",
				Lesson:    "The fifth failure exceeds the limit. Does your code use the strategy's MaxRestarts and Within?",
				Otherwise: "A child must be restarted MaxRestarts times within the window, and stopped at the next failure.",
				Read:      "the-restart-limit",
			}.If(c.made == 6))
		}
	})
}

func TestDecide_UsesSlidingWindow(t *testing.T) {
	story.Bubble(t, "The restart limit applies to a sliding window.", func(t *testing.T, s *story.Story) {
		by, c := supervision.New(twice), newClerk(s, "clerk")
		c.start(by)
		var outcome []string
		for _, pause := range []time.Duration{0, 8 * time.Second, 3 * time.Second, time.Second} {
			<-time.After(pause)
			outcome = append(outcome, c.handle(by, "boom"))
		}
		if got, want := fmt.Sprint(outcome), "[restarted restarted restarted stopped]"; got != want {
			s.Fatal(story.Failure{
				Misconception: "a-window-that-stands",
				Happened:      "The limit is two restarts in 10s. A clerk failed at 0s, 8s, 11s and 12s.",
				Got:           got, Want: want,
				Lesson: "At 11s, the last 10s contain only the restart at 8s. At 12s they contain two, at 8s and 11s, so a " +
					"third is not allowed.",
				Otherwise: "Restart a child only if it has had fewer than MaxRestarts restarts in the last Within.",
				Read:      "the-restart-limit",
			}.If(got == "[restarted restarted restarted restarted]"))
		}
	})
}

func TestDecide_OldRestartsExpire(t *testing.T) {
	story.Bubble(t, "A child that fails only occasionally is always restarted.", func(t *testing.T, s *story.Story) {
		by, c := supervision.New(twice), newClerk(s, "clerk")
		c.start(by)
		for n := range 10 {
			<-time.After(6 * time.Second)
			if outcome := c.handle(by, "boom"); outcome != "restarted" {
				s.Fatal(story.Failure{
					Misconception: "counts-for-ever",
					Happened:      fmt.Sprintf("The limit is two restarts in 10s. A clerk failed every 6s, and this was failure %d.", n+1),
					Got:           outcome, Want: "restarted",
					Lesson: "The limit exists to break a crash loop. A child that has run for a while has recovered, so old " +
						"restarts must expire.",
					Otherwise: "This child never had two restarts in the 10s before a failure, so it must be restarted.",
					Read:      "the-restart-limit",
				}.If(n > 1 && outcome == "stopped"))
			}
		}
	})
}

func TestDecide_LimitIsPerChild(t *testing.T) {
	story.Bubble(t, "Each child has its own restart count.", func(t *testing.T, s *story.Story) {
		by, one, two := supervision.New(twice), newClerk(s, "north"), newClerk(s, "south")
		one.start(by)
		two.start(by)
		two.handle(by, 7)
		one.handle(by, "boom")
		<-time.After(time.Second)
		one.handle(by, "boom")
		<-time.After(time.Second)
		if outcome := two.handle(by, "boom"); outcome != "restarted" {
			s.Fatal(story.Failure{
				Misconception: "one-limit-for-all",
				Happened:      "The limit is two restarts in 10s per child. north was restarted twice, and then south failed for the first time.",
				Got:           "south was " + outcome, Want: "restarted",
				Lesson:    "Among a hundred children, one may fail every second without any of them being in a crash loop.",
				Otherwise: "Each child has its own count of restarts, so a first failure must lead to a restart.",
				Read:      "the-restart-limit",
			}.If(outcome == "stopped"))
		}
	})
}

func TestDecide_OnlyRestartsCount(t *testing.T) {
	s := story.Begin(t, "Other directives are followed as given and don't count toward the restart limit.")
	strategy := twice
	strategy.Decide = func(reason error) actor.Directive {
		if strings.Contains(reason.Error(), "hiccup") {
			return actor.DirectiveResume
		}
		if strings.Contains(reason.Error(), "a fault") {
			return actor.DirectiveRestart
		}
		return actor.DirectiveEscalate
	}
	by, c := supervision.New(strategy), newClerk(s, "clerk")
	c.start(by)
	c.handle(by, 5)
	for n := range 5 {
		if outcome := c.handle(by, "hiccup"); outcome != "resumed" {
			s.Fatal(story.Failure{
				Misconception: "resumes-count",
				Happened:      fmt.Sprintf("The limit is two restarts, and the strategy resumes after a hiccup. This was the clerk's hiccup number %d.", n+1),
				Got:           outcome, Want: "resumed",
				Lesson: "Resume means that the failure was harmless. Count only restarts.",
				Otherwise: "Decide must return the strategy's directive, unless that is a restart and the child has reached its " +
					"limit.",
				Read: "the-restart-limit",
			}.If(n > 0 && outcome == "stopped"))
		}
	}
	if d := by.Decide("clerk", errors.New("a fault")); d != actor.DirectiveRestart {
		s.Fatal(story.Failure{
			Misconception: "resumes-count",
			Happened:      "The limit is two restarts. A clerk was resumed five times, and now needs its first restart.",
			Got:           d, Want: actor.DirectiveRestart,
			Lesson:    "Resume means that the failure was harmless. Count only restarts.",
			Otherwise: "Decide must return the strategy's directive, unless that is a restart and the child has reached its limit.",
			Read:      "the-restart-limit",
		}.If(d == actor.DirectiveStop))
	}
	if outcome := c.handle(by, "boom"); outcome != "escalated" || c.sum != 5 || c.made != 1 {
		s.Fatal(story.Failure{
			Happened: "The strategy resumes after a hiccup and escalates any other panic.", Got: fmt.Sprintf("%s, instance %d, sum %d", outcome, c.made, c.sum),
			Want: "escalated, instance 1, sum 5", Lesson: "Only a restart creates a new instance.", Read: "choosing-a-directive",
		})
	}
	if slices.Contains(c.log, "1:Restarting") {
		s.Fatal(story.Failure{
			Misconception: "every-failure-is-a-goodbye",
			Happened:      "A clerk was resumed five times and never restarted.",
			Got:           c.history(), Want: "no Restarting",
			Lesson: "An actor closes its files in Restarting, because that is its last message. A resumed actor still needs them.",
			Read:   "restarting-a-child",
		})
	}
}

func TestHandle_PanicInStarted(t *testing.T) {
	s := story.Begin(t, "A panic in Started is supervised like any other.")
	by, c := supervision.New(twice), newClerk(s, "clerk")
	c.start(by)
	c.failStarts = 1
	f := story.Failure{
		Misconception: "started-without-a-net",
		Happened:      "A clerk panicked. The second instance panicked in Started, and the third did not.",
		Got:           c.handle(by, "boom"), Want: "restarted",
		Lesson: "Whatever broke the first instance, such as a locked file, may break the second too. Recover from " +
			"panics in every call to the actor's code.",
		Otherwise: "A panic in Started is another failure, so the child must be restarted again, with a third instance.",
		Read:      "restarting-a-child",
	}
	if f.Got != f.Want || c.made != 3 {
		f.Got = fmt.Sprintf("%v; %d instances", f.Got, c.made)
		s.Fatal(f.If(c.crashed))
	}
	if !slices.Contains(c.log, "2:Restarting") {
		f.Misconception, f.Got, f.Want = "never-started-needs-no-goodbye", c.history(), "2:Restarting before 3:Started"
		f.Lesson = "Started may have opened a file before it panicked. Restart that instance like any other."
		s.Fatal(f)
	}
	c = newClerk(s, "hopeless")
	c.start(by)
	c.failStarts = 100
	if outcome := c.handle(by, "boom"); outcome != "stopped" {
		s.Fatal(story.Failure{Happened: "Every new instance panics in Started, and the limit is two restarts.", Got: outcome, Want: "stopped", Lesson: "Each new instance counts as a restart.", Read: "the-restart-limit"})
	}
}

func TestHandle_PanicInRestarting(t *testing.T) {
	s := story.Begin(t, "An instance that panics in Restarting is still replaced.")
	by, c := supervision.New(twice), newClerk(s, "clerk")
	c.start(by)
	c.failRestarting = true
	if outcome := c.handle(by, "boom"); outcome != "restarted" || c.made != 2 {
		s.Fatal(story.Failure{
			Misconception: "the-last-word-is-safe",
			Happened:      "A clerk panicked, then panicked again while handling Restarting.",
			Got:           fmt.Sprintf("%s; %d instances", outcome, c.made), Want: "restarted; 2 instances",
			Lesson: "An instance that has already failed may fail again. Recover from panics in every call to the actor's code.",
			Otherwise: "A panic in Restarting must change nothing: the child gets one new instance, and Handle returns the message's " +
				"error.",
			Read: "restarting-a-child",
		}.If(c.crashed))
	}
	if outcome := c.handle(by, "boom"); outcome != "restarted" || !strings.Contains(c.reason.Error(), "boom") {
		s.Fatal(story.Failure{
			Misconception: "restarting-is-a-failure",
			Happened:      "The limit is two restarts. A clerk failed twice, and each time it also panicked in Restarting.",
			Got:           fmt.Sprintf("%s: %v", outcome, c.reason), Want: "restarted, with the error boom",
			Lesson: "The instance is being replaced anyway, so ignore a panic in Restarting. Don't count it or report it.",
			Otherwise: "A panic in Restarting must change nothing: the child gets one new instance, and Handle returns the message's " +
				"error.",
			Read: "restarting-a-child",
		}.If(c.made == 2 || c.reason != nil && outcome == "restarted"))
	}
}

func TestHandle_ReturnsOriginalError(t *testing.T) {
	s := story.Begin(t, "Handle returns the error from the original message.")
	by, c := supervision.New(twice), newClerk(s, "clerk")
	c.start(by)
	c.failStarts = 1
	outcome := c.handle(by, "boom")
	if c.reason == nil {
		s.Fatal(story.Failure{
			Misconception: "started-without-a-net",
			Happened:      "A clerk panicked on a message, and the next instance panicked in Started.",
			Got:           outcome, Want: "restarted, with the message's error",
			Lesson:    "Recover from panics in every call to the actor's code.",
			Otherwise: "Handle must restart the child until an instance starts, and return the error from the message that failed.",
			Read:      "restarting-a-child",
		}.If(c.crashed))
	}
	if !strings.Contains(c.reason.Error(), "boom") {
		s.Fatal(story.Failure{
			Misconception: "the-last-reason-counts",
			Happened:      `A clerk panicked with "boom", and the next instance panicked in Started with "the file is locked".`,
			Got:           c.reason, Want: "the message's error, boom",
			Lesson:    "The sender needs to know why its own message failed. The new instance's error is only for Decide.",
			Otherwise: "Handle must restart the child until an instance starts, and return the error from the message that failed.",
			Read:      "the-message-that-failed",
		}.If(strings.Contains(c.reason.Error(), "locked")))
	}
}

func TestHandle_DecidesEachFailureByItsOwnError(t *testing.T) {
	s := story.Begin(t, "When a new instance fails, the strategy decides based on that failure.")
	strategy := twice
	strategy.Decide = func(reason error) actor.Directive {
		if strings.Contains(reason.Error(), "locked") {
			return actor.DirectiveStop
		}
		return actor.DirectiveRestart
	}
	by, c := supervision.New(strategy), newClerk(s, "clerk")
	c.start(by)
	c.failStarts = 1
	if outcome := c.handle(by, "boom"); outcome != "stopped" {
		f := story.Failure{
			Happened: "The strategy restarts after \"boom\" and stops after \"the file is locked\". " +
				"A clerk panicked with the first, and the next instance panicked in Started with the second.",
			Got: outcome, Want: "stopped",
			Lesson: "Pass the error from Started to Decide, and return the resulting directive.", Read: "restarting-a-child",
		}
		if c.made > 2 {
			f.Misconception = "decides-by-the-first-reason"
		}
		s.Fatal(f)
	}
}

func TestHandle_KeepsErrorWhenRestartFails(t *testing.T) {
	s := story.Begin(t, "Handle returns the message's error, whatever becomes of the new instance.")
	for _, next := range []actor.Directive{actor.DirectiveStop, actor.DirectiveEscalate, actor.DirectiveResume, actor.DirectiveRestart} {
		strategy := twice
		strategy.Decide = func(reason error) actor.Directive {
			if strings.Contains(reason.Error(), "locked") {
				return next
			}
			return actor.DirectiveRestart
		}
		by, c := supervision.New(strategy), newClerk(s, "clerk")
		c.start(by)
		c.failStarts = 5 // more than the restart limit
		c.handle(by, "boom")
		if got := fmt.Sprint(c.reason); !strings.Contains(got, "boom") {
			s.Fatal(story.Failure{
				Misconception: "the-error-explains-the-directive",
				Happened:      `A clerk panicked with "boom", and no new instance could start.`,
				Got:           got, Want: "the message's error, boom",
				Lesson:    "The error is for the sender, which needs to know why its own message failed.",
				Otherwise: "Handle must return the error from the message that failed.",
				Read:      "the-message-that-failed",
			}.If(strings.Contains(got, "locked")))
		}
	}
}

func TestHandle_ConcurrentFailures(t *testing.T) {
	s := story.Begin(t, "Children that fail concurrently are all supervised.")
	by := supervision.New(twice)
	clerks := make([]*clerk, 20)
	for n := range clerks {
		clerks[n] = newClerk(s, fmt.Sprint("clerk", n))
		clerks[n].start(by)
	}
	outcome := make([]string, len(clerks))
	var all sync.WaitGroup
	for n := range clerks { // no trace here, because its lock could hide a data race
		all.Go(func() {
			for range twice.MaxRestarts + 1 { // the last failure exceeds the limit
				_ = by.Decide(fmt.Sprint("porter", n), errors.New("it is too heavy"))
			}
		})
	}
	all.Wait()
	for n, c := range clerks {
		all.Go(func() { c.handle(by, "boom"); outcome[n] = c.handle(by, "boom") })
	}
	all.Wait()
	if i := slices.IndexFunc(outcome, func(b string) bool { return b != "restarted" }); i >= 0 {
		s.Fatal(story.Failure{
			Happened: "Twenty clerks each failed twice, concurrently.",
			Got:      "one was " + outcome[i], Want: "all restarted",
			Lesson: "Each child has its own limit, so all of them must be restarted. Check that the Supervisor counts per child, " +
				"and that its state is synchronized.",
			Read: "choosing-a-directive",
		})
	}
}

// A message that fails may have been partly executed.
func TestLimitation_RestartDoesNotUndoSideEffects(t *testing.T) {
	story.Seeds(t, 10, "A restart does not undo the side effects of the failed message.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		letters, fails := 10, 1+rng.IntN(9)
		sent := 0
		produce := func() supervision.Instance {
			return func(message any) {
				for n := range letters {
					if _, work := message.(string); !work {
						return
					}
					if n == fails {
						s.Note("post", "panics after %d of %d letters", sent, letters)
						panic("out of stamps")
					}
					sent++
				}
			}
		}
		by, child := supervision.New(twice), &supervision.Child{Name: "post", Produce: produce, Instance: produce()}
		_, err := by.Handle(child, &actor.Started{})
		s.Need(err, story.Failure{Happened: "Handle returned an error for Started.", Lesson: "The child didn't panic, so Handle must return a nil error.", Read: "restarting-a-child"})
		s.Note("", "asks for ten letters to be mailed")
		_, err = by.Handle(child, "send ten letters")
		s.Note("", "gets the error %q, but %d letters have been mailed", fmt.Sprint(err), sent)
	})
}
