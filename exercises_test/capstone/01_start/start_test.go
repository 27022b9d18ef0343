package start_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestBook_HoldsSeat(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Book holds the seat that a customer asks for, in that show only.", func(ctx context.Context, o *stage.Office) {
		o.Expect(stage.Empty, story.Failure{Happened: "A new show has seats that are taken.", Lesson: "A show starts with every seat free.", Read: "listing-the-seats"})
		o.OK(o.Book("ann", 1))
		o.OK(o.Book("bob", theater.House))
		for _, show := range []string{"macbeth", "tosca", "hamlet"} {
			want := map[bool]string{true: "2 HELD cy", false: "1 HELD cy"}[show == "hamlet"]
			seat, err := o.Client.Book(ctx, show, "cy", 0)
			o.OK(err)
			if got := stage.Describe(&theater.SeatMap{Taken: []*theater.Seat{seat}}); got != want {
				o.Fatal(story.Failure{Happened: "Cy asked for any seat at " + show + ", and got the wrong reply.", Got: got, Want: want,
					Lesson: "Seat 0 means the free seat with the lowest number, and each show has its own seats.", Read: "booking-a-seat"})
			}
		}
		o.Expect("1 HELD ann, 2 HELD cy, 200 HELD bob", story.Failure{Happened: "The seat map doesn't match the bookings.",
			Lesson: "Seats must list every seat that is taken.", Read: "listing-the-seats"})
	})
}

func TestBook_RejectsInvalidOrder(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Book rejects an order without a customer or with a seat that doesn't exist.", func(_ context.Context, o *stage.Office) {
		invalid := story.Failure{Misconception: "callers-mean-well", Happened: "An invalid order was not rejected as invalid.",
			Lesson: "Anyone with curl can call Book. Validate the order before you change anything.", Read: "booking-a-seat"}
		o.Rejected(o.Book("ann", theater.House+1), codes.InvalidArgument, invalid)
		o.Rejected(o.Book("ann", -1), codes.InvalidArgument, invalid)
		o.Rejected(o.Book("", 7), codes.InvalidArgument, invalid)
		o.Expect(stage.Empty, story.Failure{Happened: "A rejected order took a seat.", Lesson: "Returning an error doesn't undo changes to a grain's fields.", Read: "booking-a-seat"})
	})
}

func TestBook_RejectsTakenSeat(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A seat that is taken can't be booked.", func(ctx context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Rejected(o.Book("bob", 7), codes.FailedPrecondition, story.Failure{Misconception: "only-sold-is-taken",
			Happened: "Bob booked the seat that Ann holds.", Lesson: "Ann has not paid yet, but the seat is hers while she does.", Read: "booking-a-seat"})
		for n := range theater.House - 1 {
			_, err := o.Client.Book(ctx, "hamlet", fmt.Sprint("customer-", n), 0)
			o.OK(err)
		}
		o.Rejected(o.Book("bob", 0), codes.FailedPrecondition, story.Failure{Happened: "Bob asked for any seat when all 200 were taken.",
			Lesson: "There may be no free seat to pick.", Read: "booking-a-seat"})
	})
}

func TestBuy_ChargesCard(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Buy sells a seat if the card is good, and frees it otherwise.", func(ctx context.Context, o *stage.Office) {
		o.OK(errors.Join(o.Book("ann", 7), o.Book("bob", 8), o.Buy("ann", 7, "4242")))
		_ = o.Client.Buy(ctx, "hamlet", "bob", 8, payments.Declined) // the reply is unspecified
		o.Wait(5 * time.Second)
		o.OK(o.Buy("ann", 7, "4242"))
		o.Wait(5 * time.Second)
		o.Expect("7 SOLD ann", story.Failure{Happened: "Ann's card was accepted, and Bob's was declined.", Lesson: "The provider's answer decides what happens to the seat. With state.Durable, a method that returns an error changes nothing.", Read: "buying-a-seat"})
		o.Balanced(story.Failure{Happened: "Ann was not charged the price of one seat.", Lesson: "Charge theater.Price, and only for a seat that is still held.", Read: "buying-a-seat"})
	})
}

func TestBuy_RequiresHold(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Only the customer who holds a seat can buy it.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Rejected(o.Buy("bob", 7, "4242"), codes.FailedPrecondition, story.Failure{Misconception: "the-buyer-is-the-holder",
			Happened: "Bob bought the seat that Ann holds.", Lesson: "Book and Buy are separate requests, and anyone can send the second.", Read: "buying-a-seat"})
		o.Rejected(o.Buy("bob", 8, "4242"), codes.FailedPrecondition, story.Failure{Happened: "Bob bought a seat without booking it.",
			Lesson: "A seat must be held before it is sold.", Read: "buying-a-seat"})
		o.Balanced(story.Failure{Happened: "A rejected purchase cost money.", Lesson: "Check the hold before you charge the card.", Read: "buying-a-seat"})
	})
}
