package state_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestSeats_SurviveRestart(t *testing.T) {
	stage.Run(t, 10*time.Minute, "The seat map survives a restart of every member.", func(_ context.Context, o *stage.Office) {
		o.OK(errors.Join(o.Book("ann", 7), o.Buy("ann", 7, "4242"), o.Book("bob", 8)))
		o.Wait(5 * time.Second)
		o.Restart(time.Second)
		f := story.Failure{Misconception: "every-field-is-stored", Happened: "Part of the seat map was lost.",
			Lesson: "Something was saved, but not all of it. State is stored as JSON.", Read: "what-is-stored"}
		if o.Seats() == stage.Empty {
			f = story.Failure{Misconception: "memory-is-enough", Happened: "Ann paid for seat 7, and now it is for sale again.",
				Lesson: "A grain's fields last only as long as its activation.", Read: "keeping-state"}
		}
		o.Expect("7 SOLD ann, 8 HELD bob", f)
	})
}

func TestBook_SurvivesAnyFault(t *testing.T) {
	var confirmed []string
	stage.Explore(t, stage.Scenario{
		Claim: "A seat is confirmed to one customer at most, and stays theirs through any fault.", HoldFor: 10 * time.Minute,
		Run: func(ctx context.Context, c *crowd.Client) error {
			confirmed = nil
			for _, customer := range []string{"ann", "bob"} {
				if _, err := c.Book(ctx, "hamlet", customer, 7); err == nil {
					confirmed = append(confirmed, customer)
				}
			}
			return nil
		},
		Check: func(seats string, _ crowd.Report) *story.Failure {
			if len(confirmed) == 0 && seats != stage.Empty || len(confirmed) == 1 && seats == "7 HELD "+confirmed[0] {
				return nil // with none, the confirmation was lost, which stage 6.4 deals with
			}
			return &story.Failure{Misconception: "members-stop-gracefully",
				Happened: fmt.Sprintf("Seat 7 was confirmed to %v, and the seat map is: %s.", confirmed, seats),
				Lesson:   "A member that is killed runs no more code. Was the booking in the store when the reply was sent?", Read: "keeping-state"}
		},
	})
}
