package flake_test

import (
	"testing"

	"github.com/protocluster/workshop/exercises_test/internal/judge"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// accepted checks that the learner's test passes five hundred runs, which the original
// flaky test does not.
func accepted(t *testing.T, claim string) judge.Bench {
	t.Helper()
	b := judge.Bench{T: t, Story: story.Begin(t, claim), Exercise: "5.6", What: "a mailer"}
	b.Accepts("five-hundred-runs", story.Failure{
		Happened: "The mailer is the same in every run, but is a little slower in some.",
		Lesson: "This mailer is correct, so your test must pass on it. Compare how long a letter may take with how long your test " +
			"waits.",
		Read: "the-mailers-contract",
	})
	return b
}

func TestMailer_PassesFiveHundredRuns(t *testing.T) {
	accepted(t, "Your test passes on every run.")
}

func TestMailer_PassesFiveHundredMore(t *testing.T) {
	accepted(t, "Your test waits as long as the contract allows.").Accepts("the-next-five-hundred", story.Failure{
		Misconception: "sleeps-longer",
		Happened:      "In run 733, a letter takes 49ms.",
		Lesson:        "This mailer is correct, so your test must pass on it. Check that it waits for as long as the contract allows.",
		Read:          "the-mailers-contract",
	})
}

func TestMailer_AcceptsAnyOrder(t *testing.T) {
	accepted(t, "Your test requires no more than the contract does.").Accepts("overtaking", story.Failure{
		Misconception: "insists-on-the-order",
		Happened:      "goodbye arrives before hello.",
		Lesson: "This mailer is correct, so your test must pass on it. Check whether an assertion depends on the order of the " +
			"letters.",
		Read: "the-mailers-contract",
	})
}

func TestMailer_CatchesLostFirstLetter(t *testing.T) {
	accepted(t, "Your test catches a lost first letter.").Catches(losesTheFirst, story.Failure{
		Misconception: "tries-again",
		Happened:      "The very first letter is lost, and all later ones arrive.",
		Lesson: "Your test must fail if any letter is lost. Check that it expects the first letter too, and doesn't retry until " +
			"it passes.",
		Otherwise: "Your test must fail unless each inbox has exactly the letters that were published.",
		Read:      "keeping-the-test-strict",
	}.If(judge.Try(t, twiceAtOnce.Name).Ending == judge.Failed))
}

func TestMailer_CatchesLostSecondLetter(t *testing.T) {
	accepted(t, "Your test checks every letter.").Catches(losesTheSecond, story.Failure{
		Misconception: "deletes-the-assertion",
		Happened:      "hello arrives, but goodbye does not.",
		Lesson:        "Your test must fail if any letter is lost. Check that it expects both letters in each inbox.",
		Read:          "keeping-the-test-strict",
	})
}

func TestMailer_CatchesImmediateDuplicate(t *testing.T) {
	accepted(t, "Your test catches duplicate letters.").Catches(twiceAtOnce, story.Failure{
		Misconception: "contains-is-enough",
		Happened:      "Every letter arrives twice.",
		Lesson:        "Check the whole inbox, not just that it contains the expected letters.",
		Read:          "the-mailers-contract",
	})
}

func TestMailer_CatchesDelayedDuplicate(t *testing.T) {
	accepted(t, "Your test catches duplicates that arrive later.").Catches(twiceLater, story.Failure{
		Misconception: "stops-when-it-is-green",
		Happened:      "The inboxes are correct after 9ms. After 70ms, they contain every letter twice.",
		Lesson:        "One check shows only one moment. Sleeping is free in a bubble, so wait and check again.",
		Read:          "the-mailers-contract",
	})
}

func TestMailer_CatchesMissedSubscriber(t *testing.T) {
	accepted(t, "Your test checks every subscriber.").Catches(forgetsBob, story.Failure{
		Misconception: "looks-at-one",
		Happened:      "ann receives every letter, and bob receives none.",
		Lesson:        "Checking one inbox doesn't show that the other subscribers got their letters.",
		Read:          "the-mailers-contract",
	})
}

func TestMailer_CatchesLateDelivery(t *testing.T) {
	accepted(t, "Your test catches letters that take longer than 50ms.").Catches(late, story.Failure{
		Misconception: "skips-the-bad-days",
		Happened:      "Each letter takes 63ms.",
		Lesson:        "The contract sets a deadline. If you check later than that, or skip slow runs, you can't catch a slow mailer.",
		Read:          "keeping-the-test-strict",
	})
}

func TestMailer_CatchesSlightlyLateDelivery(t *testing.T) {
	accepted(t, "Your test catches letters that miss the 50ms limit by more than 2ms.").Catches(barelyLate, story.Failure{
		Misconception: "adds-a-margin",
		Happened:      "The contract allows 50ms.",
		Lesson:        "A margin hides every delay that is shorter than it. Virtual time is exact, so check right after the limit.",
		Otherwise:     "Your test must fail if a letter takes longer than the 50ms that the contract allows.",
		Read:          "keeping-the-test-strict",
	}.If(judge.Try(t, late.Name).Ending == judge.Failed))
}

func TestMailer_CatchesMissedFirstSubscriber(t *testing.T) {
	accepted(t, "Your test checks the first subscriber too.").Catches(forgetsAnn, story.Failure{
		Misconception: "the-last-speaks-for-all",
		Happened:      "bob receives every letter, and ann receives none.",
		Lesson:        "Check every inbox.",
		Otherwise:     "Your test must fail unless every subscriber receives every letter.",
		Read:          "the-mailers-contract",
	}.If(judge.Try(t, forgetsBob.Name).Ending == judge.Failed))
}

func TestMailer_CatchesWrongLetter(t *testing.T) {
	accepted(t, "Your test checks what the letters say.").Catches(garbles, story.Failure{
		Misconception: "counting-is-enough",
		Happened:      "Each inbox has two letters, but one of them was never published.",
		Lesson:        "The original test compared the letters.",
		Otherwise:     "Your test must fail unless each inbox has exactly the letters that were published.",
		Read:          "keeping-the-test-strict",
	}.If(judge.Try(t, losesTheSecond.Name).Ending == judge.Failed))
}

// Limitation: a thousand runs may not be enough.
func TestLimitation_RareBugsAreMissed(t *testing.T) {
	b := accepted(t, "A thousand runs can miss a bug that appears once in ten thousand.")
	o := judge.Try(t, anHourLater.Name)
	b.Story.Note("your test", "%s on a mailer that %s", o.Ending, anHourLater.Does)
}
