package probe_test

import (
	"testing"

	"github.com/protocluster/workshop/exercises_test/internal/judge"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func bench(t *testing.T, claim string) judge.Bench {
	t.Helper()
	return judge.Bench{T: t, Story: story.Begin(t, claim), Exercise: "5.1", What: "a shop"}
}

// accepted checks that the learner's test passes on a correct shop. Otherwise, failing on
// a buggy one would prove nothing.
func accepted(t *testing.T, claim string) judge.Bench {
	t.Helper()
	b := bench(t, claim)
	b.Accepts("prompt", story.Failure{
		Happened: "This shop packs and ships immediately.", Lesson: "If a test fails on correct code, people learn to ignore it.", Read: "the-shops-contract",
	})
	return b
}

func TestShop_AcceptsCorrectShop(t *testing.T) {
	accepted(t, "Your test passes on a correct implementation.")
}

func TestShop_AcceptsSlowShop(t *testing.T) {
	accepted(t, "Your test waits as long as the contract allows.").Accepts("slow", story.Failure{
		Misconception: "polls-and-sleeps",
		Happened:      "This shop takes 0.4s per step, and the contract allows 0.5s.",
		Lesson: "This shop is correct, so your test must pass on it. Check that it waits for each report for as long as the " +
			"contract allows.",
		Read: "the-shops-contract",
	})
}

func TestShop_CatchesReorderedReports(t *testing.T) {
	accepted(t, "Your test catches reports in the wrong order.").Catches(shipsFirst, story.Failure{
		Misconception: "swallows-the-unexpected",
		Happened:      "Shipped arrived before Packed.",
		Lesson:        "If you skip messages until one matches, you can't detect reordered or extra messages.",
		Otherwise: "Your test passed on this shop. It must require exactly Packed and then Shipped, with nothing before, between or " +
			"after them.",
		Read: "expecting-a-message",
	}.If(judge.Try(t, shipsFirst.Name).Ending == judge.Passed))
}

func TestShop_CatchesDuplicateReport(t *testing.T) {
	accepted(t, "Your test catches a duplicate report.").Catches(shipsTwice, story.Failure{
		Misconception: "stops-at-the-last",
		Happened:      "Shipped arrived, and arrived again 0.3s later.",
		Lesson:        "After the expected messages, check that no more arrive.",
		Read:          "expecting-no-message",
	})
}

func TestShop_CatchesMissingReport(t *testing.T) {
	accepted(t, "Your test catches a shop that never ships.").Catches(neverShips, story.Failure{
		Misconception: "fails-in-another-goroutine",
		Happened:      "No message arrived after Packed.",
		Lesson:        "FailNow stops only the goroutine that calls it. Make assertions on the test's own goroutine.",
		Otherwise:     "Your test must fail if a report doesn't arrive in the time that the contract allows.",
		Read:          "asserting-on-the-test-goroutine",
	}.If(judge.Try(t, neverShips.Name).Ending != judge.Passed))
}

func TestShop_FailureNamesMissingReport(t *testing.T) {
	b := accepted(t, "Your test's failure message names the missing report.")
	b.Catches(neverShips, story.Failure{Happened: "No message arrived after Packed.", Lesson: "The test must fail if a report is missing.", Read: "asserting-on-the-test-goroutine"})
	if said := judge.Try(t, neverShips.Name); !said.Mentions("Shipped") {
		b.Story.Fatal(story.Failure{
			Misconception: "says-only-that-it-is-late",
			Happened:      "Your test caught a shop that never ships, but its message doesn't explain the failure.",
			Got:           said, Want: "a failure message that contains the word Shipped",
			Lesson: "Someone else will see this failure in CI. The message should tell them what was expected.",
			Read:   "useful-failure-messages",
		})
	}
}

func TestShop_CatchesWrongOrderID(t *testing.T) {
	b := accepted(t, "Your test catches a report for the wrong order.")
	b.Catches(mixesOrders, story.Failure{
		Misconception: "by-the-type-alone",
		Happened:      "Order 7 was placed, but order 8 was packed and shipped.",
		Lesson:        "Check the contents of each message as well as its type.",
		Read:          "the-shops-contract",
	})
	for _, partly := range []judge.Subject{wrongPackedID, wrongShippedID} {
		b.Catches(partly, story.Failure{
			Misconception: "checks-one-report",
			Happened:      "Its other report is correct.",
			Lesson:        "Check the ID in both Packed and Shipped.",
			Read:          "the-shops-contract",
		})
	}
}

func TestShop_CatchesBugInSecondOrder(t *testing.T) {
	accepted(t, "Your test catches a bug that appears only on the second order.").Catches(remembersTheFirst, story.Failure{
		Misconception: "one-order-is-enough",
		Happened:      "This shop handles the first order correctly, then reports the same ID for every later order.",
		Lesson:        "Actors are stateful, so some bugs take more than one message to appear.",
		Read:          "the-shops-contract",
	})
}

func TestShop_CatchesWrongSender(t *testing.T) {
	b := accepted(t, "Your test catches reports from the wrong sender.")
	b.Catches(wrongSender, story.Failure{
		Misconception: "whoever-writes",
		Happened:      "The reports are correct, but their sender is not the shop.",
		Lesson:        "A customer replies to the sender of a report. Check it with the probe's Sender method.",
		Read:          "checking-the-sender",
	})
	for _, partly := range []judge.Subject{wrongPackedSender, wrongShippedSender} {
		b.Catches(partly, story.Failure{
			Misconception: "checks-one-report",
			Happened:      "Its other report is correct.",
			Lesson:        "Sender refers only to the last message you took, so check it after each report.",
			Read:          "checking-the-sender",
		})
	}
}

func TestShop_CatchesExtraReport(t *testing.T) {
	accepted(t, "Your test catches an extra report between Packed and Shipped.").Catches(packsTwice, story.Failure{
		Misconception: "fishes-for-the-last",
		Happened:      "Packed arrived twice, followed by Shipped.",
		Lesson:        "The shop sends nothing else, so Shipped must be the very next message.",
		Otherwise: "Your test passed on this shop. It must require exactly Packed and then Shipped, with nothing before, between or " +
			"after them.",
		Read: "expecting-a-message",
	}.If(judge.Try(t, packsTwice.Name).Ending == judge.Passed))
}

// Limitation: a test can't see messages that arrive after it stops waiting.
func TestLimitation_LateMessagesAreMissed(t *testing.T) {
	b := accepted(t, "A test that waits for one second misses messages that arrive later.")
	o := judge.Try(t, shipsAgainTomorrow.Name)
	b.Story.Note("your test", "%s on a shop that %s", o.Ending, shipsAgainTomorrow.Does)
}
