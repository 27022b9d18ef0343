package retries_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/history"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestBook_RetryTakesOneSeat(t *testing.T) {
	var told int32
	stage.Explore(t, stage.Scenario{
		Claim: "A customer who retries with the same key gets one seat, and is told which.", HoldFor: 10 * time.Minute,
		Run: func(ctx context.Context, c *crowd.Client, _ bool) error {
			seat, err := c.Book(ctx, "hamlet", "ann", 0)
			told = seat.GetNumber()
			return err
		},
		Check: func(r stage.Result) *story.Failure {
			if r.Seats == "1 HELD ann" && told == 1 {
				return nil
			}
			return new(story.Failure{Misconception: "requests-arrive-once",
				Happened: fmt.Sprintf("Ann asked for one seat and was given seat %d, but the seat map is: %s.", told, r.Seats),
				Lesson:   "Ann can't tell a lost request from a lost reply, so she has to retry. Only the show can recognize the repeat.", Read: "recognizing-a-retry",
			}.If(r.Faulty && strings.Count(r.Seats, "ann") > 1))
		},
	})
}

func TestBook_NewKeyTakesAnotherSeat(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Two identical orders with different keys are two bookings.", func(_ context.Context, o *stage.Office) {
		first, second := o.Book("ann", 0), o.Book("ann", 0)
		o.OK(first, second)
		o.Expect("1 HELD ann, 2 HELD ann", story.Failure{Misconception: "the-same-order-is-a-retry", Happened: "Ann wanted a second seat for a friend, and didn't get one.",
			Lesson: "The contents of a request don't say whether it is a retry. Only the caller knows.", Read: "recognizing-a-retry"}.If(o.Seats() == "1 HELD ann"))
	})
}

// expectRepeat repeats a call, and ends the test with f unless it gets the original reply and leaves the seats alone.
func expectRepeat(o *stage.Office, original history.Call, f story.Failure) {
	seats := o.Seats()
	if f.Got, f.Want = o.Do(original).Answer(), original.Answer(); f.Got != f.Want {
		o.Fatal(f)
	}
	o.Wait(5 * time.Second)
	o.Expect(seats, f)
}

func TestBook_RemembersKeyForADay(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A retry gets the original reply for 24 hours, even after a restart.", func(_ context.Context, o *stage.Office) {
		booking := o.Book("ann", 0)
		o.OK(booking, o.Buy("ann", booking.Seat().GetNumber(), "4242"), o.Book("ann", 9), o.Buy("ann", 9, "4242"))
		o.Wait(5 * time.Second)
		f := story.Failure{Happened: "Ann's phone repeated her order, and the show treated it as a new one.", Lesson: "The show must recognize the key.", Read: "recognizing-a-retry"}
		expectRepeat(o, booking, f)
		o.Crash(time.Second)
		f.Lesson = "The show recognized the key before the crash. Where does it keep its keys?"
		expectRepeat(o, booking, f)
		o.Restart(23*time.Hour + 50*time.Minute)
		f.Misconception, f.Lesson = "retries-come-quickly", "A phone that was offline retries when it reconnects. How long does the show keep a key?"
		expectRepeat(o, booking, f)
	})
}

func TestRetry_IgnoresLaterChanges(t *testing.T) {
	stage.Run(t, 30*time.Second, "A retry gets the original reply and changes nothing, even if the seat has changed since.", func(_ context.Context, o *stage.Office) {
		booking, rejected := o.Book("ann", 7), o.Book("bob", 7)
		o.OK(booking)
		o.Rejected(rejected, codes.FailedPrecondition, story.Failure{Happened: "Bob booked the seat that Ann holds.", Lesson: "The rules of the Start stage still apply. Run its tests for the details."})
		declined := o.Decline("ann", 7, story.Failure{})
		f := story.Failure{Happened: "A request was repeated with its key, and the show treated it as a new one.",
			Lesson: "The show must recognize the key of every Book and Buy, whatever the first reply was.", Read: "recognizing-a-retry"}
		expectRepeat(o, booking, f)
		expectRepeat(o, rejected, f)
		o.OK(o.Book("ann", 7))
		expectRepeat(o, declined, f)
	})
}

func TestRetry_OutlastsHold(t *testing.T) {
	stage.Run(t, 30*time.Second, "A retry gets the original reply, even if every hold has ended and the show is empty again.", func(_ context.Context, o *stage.Office) {
		booking := o.Book("ann", 0)
		o.OK(booking)
		repeat := func() {
			f := story.Failure{Happened: "Ann's phone repeated her order after the hold had ended, and didn't get the original reply.",
				Lesson: "The show must recognize a key for 24 hours, whatever has become of the seat.", Read: "recognizing-a-retry"}
			o.Expect(stage.Empty, story.Failure{Happened: "Ann's hold didn't end.", Lesson: "The rules of the Holds stage still apply. Run its tests for the details."})
			if o.Erased(theater.ShowGrainID("hamlet")) {
				f.Misconception = stage.Erasure
			}
			expectRepeat(o, booking, f)
		}
		o.Wait(35 * time.Second)
		repeat()
		o.Restart(23 * time.Hour)
		o.Wait(5 * time.Second) // for any cleanup that the show has scheduled
		repeat()
	})
}
