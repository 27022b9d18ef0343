package retries_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestBook_RetryTakesOneSeat(t *testing.T) {
	var told int32
	stage.Explore(t, stage.Scenario{
		Claim: "A customer who retries with the same key gets one seat, and is told which.", HoldFor: 10 * time.Minute,
		Run: func(ctx context.Context, c *crowd.Client) error {
			seat, err := c.Book(ctx, "hamlet", "ann", 0)
			told = seat.GetNumber()
			return err
		},
		Check: func(seats string, _ crowd.Report) *story.Failure {
			if seats == "1 HELD ann" && told == 1 {
				return nil
			}
			return &story.Failure{Misconception: "requests-arrive-once",
				Happened: fmt.Sprintf("Ann asked for one seat and was given seat %d, but the seat map is: %s.", told, seats),
				Lesson:   "Ann can't tell a lost request from a lost reply, so she has to retry. Only the show can recognize the repeat.", Read: "recognizing-a-retry"}
		},
	})
}

func TestBook_NewKeyTakesAnotherSeat(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Two identical orders with different keys are two bookings.", func(_ context.Context, o *stage.Office) {
		o.OK(errors.Join(o.Book("ann", 0), o.Book("ann", 0)))
		o.Expect("1 HELD ann, 2 HELD ann", story.Failure{Misconception: "the-same-order-is-a-retry", Happened: "Ann wanted a second seat for a friend, and didn't get one.",
			Lesson: "The contents of a request don't say whether it is a retry. Only the caller knows.", Read: "recognizing-a-retry"})
	})
}

func TestBook_RemembersKeyForADay(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A retry gets the original reply for 24 hours, even after a restart.", func(ctx context.Context, o *stage.Office) {
		book := func() int32 {
			seat, err := theater.NewShowGrainClient(o.Node, "hamlet").Book(ctx, &theater.Order{Customer: "ann"}, cluster.WithIdempotencyKey("order-1"))
			o.OK(err)
			o.Note("", "ann books any seat with the key order-1: seat %d", seat.GetNumber())
			return seat.GetNumber()
		}
		o.OK(o.Buy("ann", book(), "4242"))
		o.Wait(5 * time.Second)
		f := story.Failure{Happened: "Ann's phone repeated her order, and she got a second seat.", Lesson: "The show must recognize the key.", Read: "recognizing-a-retry"}
		book()
		o.Expect("1 SOLD ann", f)
		o.Restart(23 * time.Hour)
		book()
		f.Misconception, f.Lesson = "retries-come-quickly", "A phone that was offline retries when it reconnects. How long does the show keep a key?"
		o.Expect("1 SOLD ann", f)
	})
}
