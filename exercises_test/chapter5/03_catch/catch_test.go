package catch_test

import (
	"testing"

	"github.com/protocluster/workshop/exercises_test/internal/judge"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// accepted checks that the learner's test passes on a correct Passivator.
func accepted(t *testing.T, claim string) judge.Bench {
	t.Helper()
	b := judge.Bench{T: t, Story: story.Begin(t, claim), Exercise: "5.3", What: "a Passivator"}
	b.Accepts("oldest-first", story.Failure{
		Happened: "It follows the interface's documentation.", Lesson: "Which of your assertions goes beyond the contract?", Read: "the-contract",
	})
	return b
}

func TestPassivator_AcceptsCorrectCode(t *testing.T) {
	accepted(t, "Your test passes on a correct implementation.")
}

func TestPassivator_AcceptsAnySweepOrder(t *testing.T) {
	accepted(t, "Your test passes on every correct implementation.").Accepts("newest-first", story.Failure{
		Misconception: "one-order-of-many",
		Happened:      "Its Sweep returns actors in a different order, and returns an empty slice instead of nil.",
		Lesson: "This passivator is correct, so your test must pass on it. Check whether an assertion depends on the order of the " +
			"result, or on nil versus empty.",
		Read: "the-contract",
	})
}

func TestPassivator_IsDeterministic(t *testing.T) {
	b := accepted(t, "Your test is deterministic.")
	f := story.Failure{
		Misconception: "rolls-dice",
		Happened:      "Your test makes different calls in different runs.",
		Lesson:        "A bug that it finds today could be missed tomorrow. If you use randomness, fix the seed.",
		Read:          "determinism",
	}
	if judge.Try(t, again).Mentions(otherTimes) {
		f.Misconception, f.Happened = "asks-the-clock", "Your test makes the same calls in each run, but with different times."
		f.Lesson = "The time is a parameter, so you don't need to read the clock."
	}
	b.Accepts(again, f)
}

func TestPassivator_CatchesMissingEviction(t *testing.T) {
	accepted(t, "Your test catches a Passivator that never stops idle actors.").Catches(neverStops, story.Failure{
		Misconception: "accepts-all",
		Happened:      "The member fills up with unused actors.",
		Lesson:        "Calling a function doesn't test it. Check what it returns.",
		Read:          "idle-actors",
	})
}

func TestPassivator_CatchesIdleTimeFromDelivery(t *testing.T) {
	accepted(t, "Your test checks that idle time starts when a message is handled, not when it is delivered.").Catches(idleFromDelivery, story.Failure{
		Misconception: "handled-at-once",
		Happened:      "An actor spends 20s on one message, and is stopped as soon as it finishes.",
		Lesson:        "Handling a message takes time. Let some pass between Deliver and Handled.",
		Read:          "idle-actors",
	})
}

func TestPassivator_CatchesBusyEviction(t *testing.T) {
	accepted(t, "Your test checks that an actor with a queued message is not idle.").Catches(stopsTheBusy, story.Failure{
		Misconception: "one-message-at-a-time",
		Happened:      "Two messages are queued. After the first is handled, the actor is treated as idle, and the second is lost.",
		Lesson:        "A single message is a special case. Try two.",
		Read:          "idle-actors",
	})
}

func TestPassivator_CatchesRepeatedEviction(t *testing.T) {
	accepted(t, "Your test checks that Sweep returns each actor only once.").Catches(stopsAgain, story.Failure{
		Misconception: "one-sweep",
		Happened:      "While an actor is saving its state, every sweep stops it again. The last stop hits the next activation.",
		Lesson:        "Sweeps keep running while actors are stopping. Sweep again before you call Ended.",
		Read:          "stopping-actors",
	})
}

func TestPassivator_CatchesDeliveryWhileStopping(t *testing.T) {
	accepted(t, "Your test checks that a stopping actor receives no messages.").Catches(deliversWhileStopping, story.Failure{
		Misconception: "nobody-writes-to-the-dying",
		Happened:      "A message is delivered to an actor that will never handle it.",
		Lesson:        "Bugs tend to hide at the start and the end of an actor's lifecycle.",
		Read:          "stopping-actors",
	})
}

func TestPassivator_CatchesBrokenReactivation(t *testing.T) {
	accepted(t, "Your test checks that a reactivated actor works normally.").Catches(rejectsReactivated, story.Failure{
		Misconception: "one-life",
		Happened:      "A user who returns after an hour never gets a reply.",
		Lesson:        "A virtual actor is activated many times. Start one again after it has ended.",
		Read:          "reactivation",
	})
}

func TestPassivator_CatchesSharedIdleTime(t *testing.T) {
	accepted(t, "Your test checks that each actor has its own idle time.").Catches(sharesIdleTime, story.Failure{
		Misconception: "one-actor",
		Happened:      "One busy actor keeps a thousand idle ones in memory.",
		Lesson:        "With only one actor, a test can't detect that actors affect each other.",
		Read:          "idle-actors",
	})
}

func TestPassivator_CatchesDeliveryBeforeStart(t *testing.T) {
	accepted(t, "Your test checks that an actor that never started receives no messages.").Catches(deliversBeforeStart, story.Failure{
		Happened: "A message is accepted for an actor that doesn't exist, so no actor is started for it.",
		Lesson:   "Call Deliver before Started.",
		Read:     "the-contract",
	})
}

func TestPassivator_CatchesDeliveryAfterEnd(t *testing.T) {
	accepted(t, "Your test checks that an actor that has ended receives no messages.").Catches(deliversAfterEnd, story.Failure{
		Happened: "A message is accepted for an actor that has ended, so no new actor is started for it.",
		Lesson:   "Messages can arrive between Ended and the next Started.",
		Read:     "stopping-actors",
	})
}

func TestPassivator_CatchesEarlyEviction(t *testing.T) {
	accepted(t, "Your test catches a Passivator that stops actors early.").Catches(stopsEarly, story.Failure{
		Happened: "With an idle timeout of 10s, an actor is stopped after 9s.",
		Lesson:   "Test the boundary: sweep just before the timeout.",
		Read:     "idle-actors",
	})
}

// Limitation: there may be bugs that the test's author didn't think of.
func TestLimitation_UnanticipatedBugs(t *testing.T) {
	b := accepted(t, "A test finds only the bugs that its author thought of.")
	found := 0
	for _, s := range []judge.Subject{neverStops, idleFromDelivery, stopsTheBusy, stopsAgain, deliversWhileStopping, rejectsReactivated, sharesIdleTime,
		deliversBeforeStart, deliversAfterEnd, stopsEarly} {
		if judge.Try(t, s.Name).Ending != judge.Passed {
			found++
		}
	}
	b.Story.Note("your test", "finds %d of the 10 known bugs", found)
}
