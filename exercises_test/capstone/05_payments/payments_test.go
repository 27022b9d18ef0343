package payments_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/history"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestBuy_ChargesExactlyOnce(t *testing.T) {
	stage.Explore(t, stage.Scenario{
		Claim: "A customer who clicks Buy and closes the browser pays once and gets the seat, or pays nothing.", HoldFor: 10 * time.Minute,
		Run: func(ctx context.Context, c *crowd.Client, wallets bool) error {
			_, err := c.Book(ctx, "hamlet", "ann", 7)
			if wallets {
				err = errors.Join(err, c.Deposit(ctx, "ann", 20_00))
			}
			ctx, cancel := context.WithTimeout(ctx, 400*time.Millisecond)
			defer cancel()
			_ = c.Buy(ctx, "hamlet", "ann", 7, "4242") // Ann doesn't retry
			return err
		},
		Check: func(r stage.Result) *story.Failure {
			if len(r.Findings) == 0 {
				return nil
			}
			f := story.Failure{Happened: fmt.Sprintf("The books don't balance: %s. The provider took %s, and the seat map is: %s.", r.Findings[0], taken(r.Attempts), r.Seats), Read: "charging-the-card"}
			switch {
			case !r.Faulty:
				lesson, read := stage.Imbalance(r.Report)
				f.Lesson, f.Read = lesson, cmp.Or(read, "the-invariant")
				f = f.If(lesson != "")
			case charges(r.Attempts) > 1:
				f.Misconception, f.Lesson = "a-handler-runs-once", keyAdvice(r.Attempts)
			case charges(r.Attempts) == 1 && r.Seats == "7 HELD ann":
				f.Misconception, f.Lesson, f.Read = "charge-then-save", "A member can die between any two steps, and a response can be lost. What did the store know about this purchase when the card was charged?", "finishing-a-purchase"
			case r.Seats == stage.Empty && r.Unanswered:
				f.Misconception, f.Lesson = "an-error-is-a-decline", "A call to the provider got no answer, and the seat was freed. Only ErrDeclined means that no money was taken."
			default:
				f.Lesson, f.Read = faultLesson, "the-invariant"
			}
			return &f
		},
	})
}

const faultLesson = "The purchase works without faults. Find the FAULT in the trace, and ask which step was lost or ran twice because of it."

func TestBuy_RefundsExactlyOnce(t *testing.T) {
	stage.Explore(t, stage.Scenario{
		Claim: "If the card is declined, the seat is freed and the wallet has its credit back.", HoldFor: 10 * time.Minute, NeedsWallet: true,
		Run: func(ctx context.Context, c *crowd.Client, _ bool) error {
			err := c.Deposit(ctx, "ann", 20_00)
			_, bookErr := c.Book(ctx, "hamlet", "ann", 7)
			_ = c.Buy(ctx, "hamlet", "ann", 7, payments.Declined) // the reply is unspecified
			return errors.Join(err, bookErr)
		},
		Check: func(r stage.Result) *story.Failure {
			f := story.Failure{Happened: "Ann's card is always declined, but the seat map is: " + r.Seats + ".", Read: "refunds"}
			switch {
			case r.Seats != stage.Empty:
				f.Lesson = "A declined card must free the seat."
			case r.Lost > 0:
				f.Misconception, f.Happened = "a-failure-undoes-everything", "The seat is free, but credit is missing: "+r.Findings[0]+"."
				f.Lesson = "Each step is its own transaction, so nothing rolls back the earlier ones."
				f = f.If(r.Lost == 20_00 && len(r.Attempts) > 0 && r.Attempts[0].Cents == theater.Price-20_00)
			case r.Unpaid > 0:
				f.Happened, f.Lesson = "Money came from nowhere: "+r.Findings[0]+".", "A refund must return what the purchase took, and no more."
			default:
				return nil
			}
			if r.Faulty {
				f.Misconception, f.Lesson = "", faultLesson
				if r.Seats == stage.Empty && r.Unpaid == 20_00 {
					f.Lesson = "The wallet has Ann's $20.00 twice. " + faultLesson
				}
			}
			return &f
		},
	})
}

func TestWallet_KeepsDeposits(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A wallet keeps each valid deposit, and counts a retried one once.", func(_ context.Context, o *stage.Office) {
		for _, cents := range []int64{0, -1, theater.MaxDeposit + 1} {
			o.Rejected(o.Deposit("ann", cents), codes.InvalidArgument, story.Failure{
				Happened: fmt.Sprintf("A deposit of %d cents was accepted.", cents), Lesson: "Validate the amount.", Read: "the-wallet"})
		}
		f := story.Failure{Happened: "A deposit returned the wrong balance.", Lesson: "Deposit adds to this customer's credit, and returns the total.", Read: "the-wallet"}
		expect := func(c history.Call, cents int64) {
			if o.OK(c); c.Cents() != cents {
				f.Got, f.Want = crowd.Dollars(c.Cents()), crowd.Dollars(cents)
				o.Fatal(f)
			}
		}
		first := o.Deposit("ann", theater.MaxDeposit)
		expect(first, theater.MaxDeposit)
		expect(o.Deposit("bob", 1), 1)
		expect(o.Deposit("ann", theater.MaxDeposit), 2*theater.MaxDeposit)
		f.Happened, f.Lesson = "A deposit was repeated with its key, and didn't get its original reply.", "A wallet must recognize a retry, just as a show does."
		expect(o.Do(first), theater.MaxDeposit)
		o.Crash(23*time.Hour + 50*time.Minute)
		if got := o.Balance("ann"); got != 2*theater.MaxDeposit {
			o.Fatal(story.Failure{Happened: "The crash changed Ann's balance.", Got: crowd.Dollars(got), Want: crowd.Dollars(2 * theater.MaxDeposit),
				Lesson: "A deposit must be in the store before it is confirmed.", Read: "the-wallet"})
		}
		f.Lesson = "A wallet must remember a key for 24 hours, and across restarts."
		expect(o.Do(first), theater.MaxDeposit)
	})
}

func TestBuy_UsesCreditFirst(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A purchase uses the wallet's credit, and the card only for the rest.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Deposit("ann", 100_00))
		for _, step := range []struct {
			seat    int32
			deposit int64
			card    string
			want    stage.Outcome
		}{
			{1, 0, "4242", stage.Outcome{Seats: "1 SOLD ann", Credit: 50_00}},
			{2, 0, payments.Declined, stage.Outcome{Seats: "1 SOLD ann, 2 SOLD ann"}},
			{3, 0, payments.Declined, stage.Outcome{Seats: "1 SOLD ann, 2 SOLD ann"}},
			{4, 20_00, "4242", stage.Outcome{Seats: "1 SOLD ann, 2 SOLD ann, 4 SOLD ann", Card: 30_00}},
		} {
			if step.deposit > 0 {
				o.OK(o.Deposit("ann", step.deposit))
			}
			happened := fmt.Sprintf("Ann had %s of credit, and bought seat %d with card %q.", crowd.Dollars(o.Balance("ann")), step.seat, step.card)
			o.OK(o.Book("ann", step.seat))
			o.Click("ann", step.seat, step.card)
			o.ExpectOutcome("ann", step.want, because(story.Failure{Happened: happened,
				Lesson: "A purchase takes what it can from the wallet. The card is asked only for the rest, and not at all if there is none.", Read: "the-wallet"}))
		}
		if slices.ContainsFunc(o.Payments.Attempts("ann"), func(a stage.Attempt) bool { return a.Cents <= 0 }) {
			o.Fatal(story.Failure{Happened: "The provider was asked for $0.00 or less.", Lesson: "If the credit covers the price, the card isn't used.", Read: "the-wallet"})
		}
	})
}

func TestWallet_RemembersKeysWhenEmpty(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A retried deposit gets its original reply, even if its credit has been spent.", func(_ context.Context, o *stage.Office) {
		first := o.Deposit("ann", theater.Price)
		o.OK(first, o.Book("ann", 7))
		o.Click("ann", 7, "4242")
		f := story.Failure{Happened: "Ann had $50.00 of credit, and bought a seat.", Read: "the-wallet"}
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 SOLD ann"}, because(f.If(false)))
		f.Happened, f.Lesson = "Ann's deposit was repeated with its key after she had spent it.", "A wallet must recognize a key for 24 hours, whatever its balance."
		if o.Erased(theater.WalletGrainID("ann")) {
			f.Misconception = stage.Erasure
		}
		if f.Got, f.Want = o.Do(first).Answer(), first.Answer(); f.Got != f.Want {
			o.Fatal(f)
		}
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 SOLD ann"}, because(f))
	})
}

func TestBuy_RetriesUnknownOutcome(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A purchase completes although the provider's response was lost.", func(_ context.Context, o *stage.Office) {
		o.NeedWallet()
		o.OK(o.Book("ann", 7))
		o.Click("ann", 7, payments.Flaky)
		stage.Await(func() bool { return len(o.Payments.Attempts("ann")) > 0 })
		o.OK(o.Deposit("ann", 20_00))
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 SOLD ann", Card: theater.Price, Credit: 20_00}, func(got stage.Outcome) story.Failure {
			attempts := o.Payments.Attempts("ann")
			f := story.Failure{Happened: "Ann's card was charged, the response was lost, and she then made a deposit.", Read: "charging-the-card"}
			switch {
			case len(attempts) == 0:
				f.Happened, f.Lesson = "Ann bought a seat without any credit, and the provider was never called.", "A purchase must complete without any further request."
			case len(attempts) == 1 && got.Seats == stage.Empty:
				f.Misconception, f.Happened = "an-error-is-a-decline", "The provider timed out, and Ann lost her seat."
				f.Lesson = "A timeout says nothing about whether the card was charged."
			case len(attempts) == 1 && !strings.Contains(got.Seats, "SOLD"):
				f.Lesson = "The provider was never asked again. What starts the next attempt?"
			case slices.ContainsFunc(attempts, func(a stage.Attempt) bool { return a.Conflicts() && a.Cents != a.First.Cents }):
				f.Misconception, f.Lesson = "a-retry-sees-the-same-state", "A retry must repeat the same charge with the same key, even if the balance has changed since."
			case charges(attempts) > 1:
				f.Lesson = keyAdvice(attempts)
			default:
				f = f.If(false)
			}
			return f
		})
	})
}

func TestBuy_OutlastsHold(t *testing.T) {
	stage.Run(t, 30*time.Second, "A hold, here of 30 seconds, doesn't end while its payment is in progress.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Wait(29500 * time.Millisecond)
		o.Click("ann", 7, payments.Slow)
		o.Wait(200 * time.Millisecond)
		accepted := o.Seats() != stage.Empty
		o.Wait(2300 * time.Millisecond)
		o.Rejected(o.Book("bob", 7), codes.FailedPrecondition, story.Failure{Misconception: "paying-is-holding",
			Happened: "Ann clicked Buy in time, but Bob could book her seat.", Lesson: "Once the provider is involved, only its answer can decide.", Read: "finishing-a-purchase",
		}.If(accepted))
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 SOLD ann", Card: theater.Price}, because(story.Failure{Happened: "Ann clicked Buy in time, with a card that takes three seconds.",
			Lesson: "The purchase must wait for the provider's answer, and then complete.", Read: "finishing-a-purchase"}))
	})
}

func TestBuy_ShowsOutcomePromptly(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Without faults, the seat map shows the outcome of a purchase within three seconds.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7), o.Book("bob", 8))
		o.Click("ann", 7, "4242")
		o.Click("bob", 8, payments.Declined)
		o.Wait(4 * time.Second)
		o.Expect("7 SOLD ann", story.Failure{Happened: "The provider answers immediately, and accepts only Ann's card.",
			Lesson: "Which step has not happened yet, and what is it waiting for?", Read: "finishing-a-purchase"})
	})
}
