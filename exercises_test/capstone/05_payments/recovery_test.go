package payments_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The tests in this file interrupt a purchase for longer than Explore's faults last.

func TestBuy_CompletesWithoutRequests(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A purchase that a crash interrupts completes, even if the box office gets no further request.", func(_ context.Context, o *stage.Office) {
		o.NeedWallet()
		o.OK(o.Book("ann", 7))
		o.Payments.Fail("ann", stage.LoseRequests)
		o.Click("ann", 7, "4242")
		o.Wait(3 * time.Second)
		waiting := o.Seats() == "7 PAYING ann"
		o.Crash(time.Second)
		o.Payments.Fail("ann", stage.Working)
		if !stage.Await(func() bool { return o.Payments.Charged()["ann"] > 0 }) {
			o.Fatal(story.Failure{Happened: "The provider recovered five minutes ago, but Ann's card has not been charged.",
				Lesson: "A grain is activated only by a message. What in the store makes the next attempt happen?", Read: "finishing-a-purchase"}.If(waiting))
		}
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 SOLD ann", Card: theater.Price}, because(story.Failure{
			Happened: "Ann's card was charged after the crash.", Lesson: "The purchase must continue from what is in the store.", Read: "finishing-a-purchase"}))
	})
}

func TestBuy_RepeatedStepSparesNextCustomer(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A step of a declined purchase that runs again doesn't affect the seat's next holder.", func(_ context.Context, o *stage.Office) {
		o.Payments.Latency = time.Second
		o.OK(o.Deposit("ann", 20_00), o.Book("ann", 7))
		o.Click("ann", 7, payments.Declined)
		stage.Await(func() bool { return len(o.Payments.Attempts("ann")) > 0 })
		o.Store.SaveOnly(theater.ShowGrainKind)
		o.Note("", "the store fails for every kind but the shows")
		time.AfterFunc(8*time.Second, func() { o.Store.SaveOnly("") })
		o.Wait(2 * time.Second)
		f := story.Failure{Happened: "Ann's card was declined while the store was failing.", Lesson: "The purchase must finish once the store is back.", Read: "refunds"}
		if !stage.Await(func() bool { return o.Seats() == stage.Empty }) {
			o.Expect(stage.Empty, f)
		}
		o.OK(o.Book("bob", 7))
		o.Wait(time.Minute)
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 HELD bob", Credit: 20_00}, func(got stage.Outcome) story.Failure {
			if got.Seats != "7 HELD bob" {
				f.Happened = "Bob booked the seat after Ann's card was declined, and lost it again."
				f.Lesson = "A step that isn't saved runs again. Its posted messages are undone with it, but its direct calls are not."
			}
			return f
		})
	})
}

// manyAttempts exceeds the usual retry limits. It is no higher because a slow backoff needs a restart for each attempt.
const manyAttempts = 128

func TestBuy_OutlastsOutage(t *testing.T) {
	stage.Run(t, 30*time.Second, "A purchase waits for the provider's answer, even if the provider times out for most of a day.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Deposit("ann", 20_00), o.Book("ann", 1), o.Book("bob", 2))
		o.Payments.Fail("ann", stage.LoseResponses)
		o.Payments.Fail("bob", stage.LoseRequests)
		o.Click("ann", 1, "4242")
		o.Click("bob", 2, "4242")
		began := time.Now()
		expectWaiting := func() {
			seats, attempts := o.Seats(), o.Payments.Attempts("ann")
			f := story.Failure{Got: seats, Want: "1 PAYING ann, 2 PAYING bob", Read: "charging-the-card",
				Happened: fmt.Sprintf("The provider has only timed out, %d times in %v for Ann, but a purchase has ended.", len(attempts), time.Since(began).Round(time.Second))}
			switch {
			case charges(attempts) > 1:
				f.Happened, f.Lesson = "The provider timed out, and Ann's card was charged again.", keyAdvice(attempts)
				f.Got, f.Want = taken(attempts[:min(len(attempts), 3)]), "one charge"
			case strings.Contains(seats, "SOLD"):
				f.Lesson = "A timeout doesn't mean that the card was charged. Bob's wasn't."
			case strings.Contains(seats, "ann") && strings.Contains(seats, "bob"):
				return
			case len(attempts) <= 1:
				f.Lesson = "A timeout doesn't mean that the card wasn't charged. Ann's was."
			case time.Since(began).Round(10*time.Second) == 30*time.Second:
				f.Lesson = "That is when the hold would have ended. Once the provider is involved, only its answer can decide."
			case time.Since(began) > time.Hour:
				f.Misconception, f.Lesson = "no-outage-lasts-for-hours", "Ann's card was charged on the first attempt. No number of timeouts, and no time limit, proves that it wasn't."
			default:
				f.Misconception, f.Lesson = "the-provider-recovers-soon", "Ann's card was charged on the first attempt. How many timeouts does it take to prove that it wasn't?"
			}
			o.Fatal(f)
		}
		// A box office learns of a recovery only by asking, so a long silence would make a purchase late.
		expectAsking := func(since time.Time) {
			attempts := o.Payments.Attempts("")
			if len(attempts) > 0 && attempts[len(attempts)-1].At.After(since) {
				since = attempts[len(attempts)-1].At
			}
			if silence := time.Since(since); silence > stage.Recovery+15*time.Second {
				f := story.Failure{Read: "finishing-a-purchase",
					Happened: fmt.Sprintf("Two purchases are waiting for the provider, but it has not been asked for %v.", silence.Round(time.Second)),
					Lesson:   "Had the provider recovered when that silence began, both would be overdue. What starts the next attempt, and how long can it take?"}
				if backsOff(o.Payments.Attempts("ann")) {
					f.Misconception = "a-backoff-needs-no-cap"
				}
				o.Fatal(f)
			}
		}
		step := func(since time.Time) {
			testkit.Advance(time.Second)
			o.RetryFailed()
			expectWaiting()
			expectAsking(since)
		}
		asked := func() int { return len(o.Payments.Attempts("")) }
		awaitMoreThan := func(attempts int) {
			since := time.Now()
			for asked() == attempts {
				step(since)
			}
			step(since) // the attempt ends
		}
		clickAfterCrash := func(downtime time.Duration) {
			o.Crash(downtime)
			o.RetryFailed()
			o.Click("ann", 1, "4242")
			o.Wait(15 * time.Second)
			expectWaiting()
		}
		// Stop after more attempts, or more time, than a box office that gives up would allow.
		for len(o.Payments.Attempts("ann")) <= manyAttempts && time.Since(began) < 15*time.Minute {
			step(began)
		}
		clickAfterCrash(time.Hour)
		// A box office with a long backoff has made few attempts so far. Downtime is the cheapest way to sit one out.
		for len(o.Payments.Attempts("ann")) <= manyAttempts && time.Since(began) < 22*time.Hour {
			before := asked()
			o.Crash(stage.Recovery)
			awaitMoreThan(before)
		}
		clickAfterCrash(22*time.Hour + 30*time.Minute - time.Since(began))
		awaitMoreThan(asked()) // a stored backoff is now at its longest
		o.Payments.Fail("ann", stage.Working)
		o.Payments.Fail("bob", stage.Working)
		o.Note("", "the provider recovers, and an operator retries the parked messages")
		o.Crash(stage.Recovery)
		o.RetryFailed()
		explain := func(got stage.Outcome) story.Failure {
			f := story.Failure{Happened: "The provider has recovered after more than 22 hours. Ann had $20.00 of credit, and Bob had none.", Read: "charging-the-card"}
			switch attempts := o.Payments.Attempts("ann"); {
			case charges(attempts) > 1:
				f.Lesson = keyAdvice(attempts)
			case strings.Contains(got.Seats, "PAYING") && len(attempts) > 0 && time.Since(attempts[len(attempts)-1].At) > 2*stage.Recovery:
				f.Lesson = "The provider has not been asked again. What stopped the retries?"
			default:
				f = f.If(false)
			}
			return f
		}
		o.ExpectOutcome("ann", stage.Outcome{Seats: "1 SOLD ann, 2 SOLD bob", Card: 30_00}, explain)
		o.ExpectOutcome("bob", stage.Outcome{Seats: "1 SOLD ann, 2 SOLD bob", Card: theater.Price}, explain)
	})
}
