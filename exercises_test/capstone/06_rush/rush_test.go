package rush_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestBook_SurvivesOpeningNight(t *testing.T) {
	stage.Run(t, 10*time.Minute, "1,000 customers arrive within two seconds, and each gets an answer within a second.", func(ctx context.Context, o *stage.Office) {
		o.Expect(stage.Empty, story.Failure{Happened: "A new show has seats that are taken."})
		o.Store.Slow(10 * time.Millisecond)
		o.Note("", "a commit takes 10 ms")
		var booked, soldOut, shed, late atomic.Int32
		var customers sync.WaitGroup
		for n := range 1000 {
			customers.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				customer := fmt.Sprint("customer-", n)
				_, err := theater.NewShowGrainClient(o.Node, "hamlet").Book(ctx, &theater.Order{Customer: customer}, cluster.WithIdempotencyKey(customer))
				switch {
				case err == nil:
					booked.Add(1)
				case status.Code(err) == codes.FailedPrecondition:
					soldOut.Add(1)
				case errors.Is(err, actor.ErrOverloaded):
					shed.Add(1)
				default:
					late.Add(1)
				}
			})
			testkit.Advance(2 * time.Millisecond)
		}
		customers.Wait()
		const format = "%d booked, %d sold out, %d rejected as overloaded, %d timed out"
		f := story.Failure{Misconception: "one-commit-per-request", Happened: "The show could not keep up.",
			Got: fmt.Sprintf(format, booked.Load(), soldOut.Load(), shed.Load(), late.Load()), Want: fmt.Sprintf(format, theater.House, 1000-theater.House, 0, 0),
			Lesson: "500 requests arrive per second. How many commits can one show make in that time?", Read: "sharing-a-commit"}
		if shed.Load() == 0 && late.Load() > 0 {
			f.Misconception, f.Lesson = "a-longer-queue-helps", "No request was rejected, but a queue only delays work. It doesn't make the show faster."
		}
		if f.Got != f.Want {
			o.Fatal(f)
		}
	})
}

func TestBuy_SlowCardDelaysNobodyElse(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Ten slow cards, of three seconds each, are all charged within ten seconds.", func(ctx context.Context, o *stage.Office) {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		var customers sync.WaitGroup
		for seat := int32(1); seat <= 10; seat++ {
			customers.Go(func() {
				if _, err := o.Client.Book(ctx, "hamlet", fmt.Sprint("customer-", seat), seat); err == nil {
					_ = o.Client.Buy(ctx, "hamlet", fmt.Sprint("customer-", seat), seat, payments.Slow) // the charges are counted below
				}
			})
		}
		o.Wait(10 * time.Second)
		customers.Wait()
		if charged := len(o.Payments.Charged()); charged < 10 {
			o.Fatal(story.Failure{Misconception: "the-provider-is-fast", Happened: "The payments were made one after another.", Got: fmt.Sprint(charged, " cards charged"), Want: 10,
				Lesson: "A grain handles one message at a time. Which grain is waiting for the provider, and which callers are waiting for that grain?", Read: "keeping-slow-work-away"})
		}
		o.Balanced(story.Failure{Happened: "Not every purchase was completed in time.", Lesson: "Each one needs only three seconds.", Read: "keeping-slow-work-away"})
	})
}
