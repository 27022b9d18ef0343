package payments_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/chapters/capstone/boxoffice"
	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

func TestBuy_ChargesExactlyOnce(t *testing.T) {
	stage.Explore(t, stage.Scenario{
		Claim: "A customer who clicks Buy and closes the browser pays once and gets the seat, or pays nothing.", HoldFor: 10 * time.Minute,
		Run: func(ctx context.Context, c *crowd.Client) error {
			_, err := c.Book(ctx, "hamlet", "ann", 7)
			ctx, cancel := context.WithTimeout(ctx, 400*time.Millisecond)
			defer cancel()
			_ = c.Buy(ctx, "hamlet", "ann", 7, "4242") // Ann doesn't retry
			return err
		},
		Check: func(_ string, audit crowd.Report) *story.Failure {
			switch {
			case len(audit.Findings) == 0:
				return nil
			case audit.Sold > 0 && audit.Lost > 0:
				return &story.Failure{Misconception: "a-handler-runs-once", Happened: "The card was charged twice: " + audit.Findings[0] + ".",
					Lesson: "A handler whose changes weren't saved runs again. How can the provider recognize the repeat?", Read: "charging-the-card"}
			}
			return &story.Failure{Misconception: "charge-then-save", Happened: "The books don't balance: " + audit.Findings[0] + ".",
				Lesson: "A member can die between any two steps. What does the store know about this purchase at that moment?", Read: "saving-the-intent-first"}
		},
	})
}

func TestBuy_RefundsExactlyOnce(t *testing.T) {
	needWallet(t)
	stage.Explore(t, stage.Scenario{
		Claim: "If the card is declined, the seat is freed and the wallet has its credit back.", HoldFor: 10 * time.Minute,
		Run: func(ctx context.Context, c *crowd.Client) error {
			err := c.Deposit(ctx, "ann", 20_00)
			_, bookErr := c.Book(ctx, "hamlet", "ann", 7)
			_ = c.Buy(ctx, "hamlet", "ann", 7, payments.Declined) // the reply is unspecified
			return errors.Join(err, bookErr)
		},
		Check: func(seats string, audit crowd.Report) *story.Failure {
			switch {
			case audit.Lost > 0:
				return &story.Failure{Misconception: "a-failure-undoes-everything", Happened: "The credit is gone: " + audit.Findings[0] + ".",
					Lesson: "Each step is its own transaction, so nothing rolls back the earlier ones.", Read: "refunds"}
			case audit.Unpaid > 0:
				return &story.Failure{Happened: "Money came from nowhere: " + audit.Findings[0] + ".", Lesson: "Which step ran twice? Deposits are retried too.", Read: "the-wallet"}
			case seats != stage.Empty:
				return &story.Failure{Happened: "The card was declined, but the seat map is: " + seats + ".", Lesson: "The show must learn the outcome.", Read: "refunds"}
			}
			return nil
		},
	})
}

// needWallet ends the test if the box office has no wallets.
func needWallet(t *testing.T) {
	kinds := boxoffice.Kinds(theater.Env{Store: memory.New()})
	if len(kinds) > 0 && !slices.ContainsFunc(kinds, func(k cluster.Kind) bool { return k.Name == theater.WalletGrainKind }) {
		story.Begin(t, "The box office has wallets.").Fatal(story.Failure{Happened: "Kinds returns no kind named boxoffice.Wallet.",
			Lesson: "Add the result of theater.NewWalletStepsKind.", Read: "the-wallet"})
	}
}

func TestBuy_UsesCreditFirst(t *testing.T) {
	needWallet(t)
	stage.Run(t, 10*time.Minute, "A purchase uses the wallet's credit, and the card only for the rest.", func(ctx context.Context, o *stage.Office) {
		for _, cents := range []int64{0, -1, theater.MaxDeposit + 1} {
			o.Rejected(o.Client.Deposit(ctx, "ann", cents), codes.InvalidArgument, story.Failure{
				Happened: fmt.Sprintf("Ann deposited %d cents.", cents), Lesson: "Validate the amount.", Read: "the-wallet"})
		}
		o.OK(o.Did("ann deposits $120.00", o.Client.Deposit(ctx, "ann", 120_00)))
		o.OK(errors.Join(o.Book("ann", 1), o.Book("ann", 2), o.Book("ann", 3), o.Buy("ann", 1, payments.Declined)))
		o.Wait(5 * time.Second)
		o.OK(errors.Join(o.Buy("ann", 2, "4242"), o.Buy("ann", 3, "4242")))
		o.Wait(5 * time.Second)
		f := story.Failure{Happened: "Ann bought three seats with $120.00 of credit.", Lesson: "The card isn't needed while the credit lasts.", Read: "the-wallet"}
		o.Expect("1 SOLD ann, 2 SOLD ann, 3 SOLD ann", f)
		o.Balanced(f)
		if f.Got, f.Want = crowd.Dollars(o.Payments.Charged()["ann"])+" on the card", "$30.00 on the card"; f.Got != f.Want {
			o.Fatal(f)
		}
	})
}

func TestBuy_RetriesUnknownOutcome(t *testing.T) {
	needWallet(t)
	stage.Run(t, 10*time.Minute, "A purchase completes although the provider's response was lost.", func(ctx context.Context, o *stage.Office) {
		o.OK(errors.Join(o.Book("ann", 7), o.Buy("ann", 7, payments.Flaky)))
		o.Wait(100 * time.Millisecond)
		o.OK(o.Did("ann deposits $50.00", o.Client.Deposit(ctx, "ann", 50_00)))
		o.Wait(30 * time.Second)
		if o.Seats() == stage.Empty {
			o.Balanced(story.Failure{Misconception: "an-error-is-a-decline", Happened: "The provider timed out, and Ann lost her seat.",
				Lesson: "A timeout says nothing about whether the card was charged.", Read: "charging-the-card"})
		}
		o.Balanced(story.Failure{Misconception: "a-retry-sees-the-same-state", Happened: "The provider timed out, and the retry went wrong.",
			Lesson: "A retry must repeat the same charge with the same key, even if the balance has changed since.", Read: "charging-the-card"})
	})
}

func TestBuy_OutlastsHold(t *testing.T) {
	stage.Run(t, 30*time.Second, "A hold, here of 30 seconds, doesn't end while its payment is in progress.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Wait(29500 * time.Millisecond)
		o.OK(o.Buy("ann", 7, payments.Slow))
		o.Wait(2500 * time.Millisecond)
		o.Rejected(o.Book("bob", 7), codes.FailedPrecondition, story.Failure{Misconception: "paying-is-holding",
			Happened: "Bob booked the seat while Ann's card was being charged.", Lesson: "Once the provider is involved, only its answer can decide.", Read: "saving-the-intent-first"})
		o.Wait(5 * time.Second)
		o.Balanced(story.Failure{Happened: "Ann's purchase didn't complete.", Lesson: "She clicked Buy in time.", Read: "saving-the-intent-first"})
	})
}
