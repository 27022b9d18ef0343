package holds_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestHold_Expires(t *testing.T) {
	stage.Run(t, 10*time.Minute, "An unpaid seat is held for ten minutes, and is then free again.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Wait(9*time.Minute + 59*time.Second)
		o.Expect("7 HELD ann", story.Failure{Happened: "The hold ended early.", Lesson: "Env.HoldFor is the length of a hold.", Read: "ending-a-hold"})
		o.Wait(4 * time.Second)
		o.Expect(stage.Empty, story.Failure{Misconception: "customers-come-back", Happened: "Ann never paid, and nobody else can have her seat.",
			Lesson: "No request will arrive to end this hold. The show has to arrange for one.", Read: "ending-a-hold"})
		o.Rejected(o.Buy("ann", 7, "4242"), codes.FailedPrecondition, story.Failure{Happened: "Ann bought the seat after her hold had ended.",
			Lesson: "An expired hold is no hold.", Read: "ending-a-hold"})
		o.OK(o.Book("bob", 7))
	})
}

func TestHold_DoesNotExpireAfterPurchase(t *testing.T) {
	stage.Run(t, 30*time.Second, "A seat that was paid for stays sold.", func(_ context.Context, o *stage.Office) {
		o.OK(errors.Join(o.Book("ann", 7), o.Buy("ann", 7, "4242")))
		o.Wait(time.Minute)
		o.Expect("7 SOLD ann", story.Failure{Misconception: "an-expiry-always-applies", Happened: "Ann paid in time, but lost her seat when the hold would have ended.",
			Lesson: "A delayed message describes the past. Does it still apply when it arrives?", Read: "stale-messages"})
	})
}

func TestHold_OutlastsEarlierHold(t *testing.T) {
	stage.Run(t, 30*time.Second, "Each hold gets its full time, here 30 seconds.", func(ctx context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		_ = o.Client.Buy(ctx, "hamlet", "ann", 7, payments.Declined) // the reply is unspecified
		o.Note("", "ann's card is declined, which frees the seat")
		o.Wait(20 * time.Second)
		o.OK(o.Book("ann", 7))
		o.Wait(20 * time.Second)
		o.Expect("7 HELD ann", story.Failure{Misconception: "the-customer-identifies-the-hold", Happened: "Ann's second hold ended when her first would have.",
			Lesson: "The seat, the status and the customer are all the same as before. How can the show distinguish the two holds?", Read: "stale-messages"})
	})
}

func TestHold_ExpiresDespiteAnyFault(t *testing.T) {
	stage.Explore(t, stage.Scenario{
		Claim: "A hold ends, whatever happens to the member that granted it.", HoldFor: 3 * time.Second,
		Run: func(ctx context.Context, c *crowd.Client) error {
			_, _ = c.Book(ctx, "hamlet", "ann", 7) // the seat must end up free either way
			return nil
		},
		Check: func(seats string, _ crowd.Report) *story.Failure {
			if seats == stage.Empty {
				return nil
			}
			return &story.Failure{Misconception: "a-timer-is-enough", Happened: "Long after a hold of 3 seconds, the seat map is: " + seats + ".",
				Lesson: "The hold is in the store. Is whatever ends it in the store too?", Read: "ending-a-hold"}
		},
	})
}
