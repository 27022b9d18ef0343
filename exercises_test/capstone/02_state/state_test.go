package state_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// beforeRestart describes a seat map that was wrong before anything was restarted.
func beforeRestart() story.Failure {
	return story.Failure{Happened: "The seat map is wrong even before the restart.", Lesson: "The rules of the Start stage still apply. Run its tests for the details."}
}

func TestSeats_SurviveRestart(t *testing.T) {
	stage.Run(t, 10*time.Minute, "The seat map survives a restart of every member.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7), o.Buy("ann", 7, "4242"), o.Book("bob", 8), o.At("tosca").Book("cy", 7))
		o.Wait(5 * time.Second)
		o.Expect("7 SOLD ann, 8 HELD bob", beforeRestart())
		o.Restart(time.Second)
		hamlet := theater.ShowGrainID("hamlet")
		const shown = 160 // characters; a seat map that lists its free seats takes thousands
		if stored := o.Stored(hamlet); len(stored) > shown {
			o.Note("", "the store has %d bytes: %.*s…", len(stored), shown, stored)
		} else if stored != "" {
			o.Note("", "the store has %s", stored)
		}
		f := story.Failure{Happened: "The restart changed the seat map.", Lesson: "Compare what was stored with what the new activation made of it.", Read: "keeping-state"}
		if o.Store.Commits(hamlet) == 0 {
			f = story.Failure{Misconception: "memory-is-enough", Happened: "Ann paid for seat 7, but the show never saved anything.",
				Lesson: "A grain's fields last only as long as its activation, and so does a copy of its state.", Read: "keeping-state"}
		}
		o.Expect("7 SOLD ann, 8 HELD bob", f)
		o.At("tosca").Expect("7 HELD cy", f)
		o.OK(o.Book("dee", 0), o.Buy("bob", 8, "4242"))
		o.Wait(5 * time.Second)
		o.Expect("1 HELD dee, 7 SOLD ann, 8 SOLD bob", story.Failure{Happened: "The seat map survived the restart, but later requests went wrong.",
			Lesson: "Does Book or Buy depend on something that was only in memory?", Read: "keeping-state"})
	})
}

func TestBuy_SurvivesKill(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A sale and a decline both survive a kill of every member.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7), o.Book("bob", 8))
		kill := func(want string) {
			o.Expect(want, beforeRestart())
			o.Crash(time.Second)
			o.Expect(want, story.Failure{Happened: "The seat map had shown a change, and the kill undid it.", Lesson: "Every change must be in the store before a customer can see it.", Read: "keeping-state"})
		}
		o.OK(o.Buy("ann", 7, "4242"))
		o.Wait(5 * time.Second)
		kill("7 SOLD ann, 8 HELD bob")
		o.Decline("bob", 8, story.Failure{Misconception: "an-error-keeps-changes", Read: "errors-undo-changes"})
		kill("7 SOLD ann")
	})
}

func TestBook_SurvivesAnyFault(t *testing.T) {
	var confirmed []string
	stage.Explore(t, stage.Scenario{
		Claim: "A seat is confirmed to one customer at most, and stays theirs through any fault.", HoldFor: 10 * time.Minute,
		Run: func(ctx context.Context, c *crowd.Client, _ bool) error {
			confirmed = nil
			for _, customer := range []string{"ann", "bob"} {
				switch _, err := c.Book(ctx, "hamlet", customer, 7); {
				case err == nil:
					confirmed = append(confirmed, customer)
				case status.Code(err) != codes.FailedPrecondition:
					return err
				}
			}
			return nil
		},
		Check: func(r stage.Result) *story.Failure {
			if len(confirmed) == 0 && r.Seats != stage.Empty || len(confirmed) == 1 && r.Seats == "7 HELD "+confirmed[0] {
				return nil // with none, the confirmation was lost, which the Retries stage deals with
			}
			lost := len(confirmed) > 1 || len(confirmed) == 1 && r.Seats == stage.Empty
			return new(story.Failure{Misconception: "members-stop-gracefully",
				Happened: fmt.Sprintf("Seat 7 was confirmed to %v, and the seat map is: %s.", confirmed, r.Seats),
				Lesson:   "A member that is killed runs no more code. Was the booking in the store when the reply was sent?", Read: "keeping-state"}.If(r.Faulty && lost))
		},
	})
}
