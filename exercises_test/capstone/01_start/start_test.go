package start_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/history"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// expectReply ends the test with f unless c was answered with the given seat.
func expectReply(o *stage.Office, c history.Call, want string, f story.Failure) {
	o.OK(c)
	if f.Got, f.Want = c.Answer(), want; f.Got != f.Want {
		o.Fatal(f)
	}
}

func TestBook_HoldsSeat(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Book holds the seat that a customer asks for, in that show only.", func(_ context.Context, o *stage.Office) {
		o.Expect(stage.Empty, story.Failure{Happened: "A new show has seats that are taken.", Lesson: "A show starts with every seat free, and Seats lists only the others.", Read: "listing-the-seats"})
		reply := story.Failure{Happened: "A booking got the wrong reply.", Lesson: "Book returns the seat with its number, its new status and its customer.", Read: "booking-a-seat"}
		expectReply(o, o.Book("ann", 1), "1 HELD ann", reply)
		expectReply(o, o.Book("bob", theater.House), "200 HELD bob", reply)
		o.Expect("1 HELD ann, 200 HELD bob", story.Failure{Happened: "The seat map doesn't match the bookings.",
			Lesson: "A booking must be remembered, and Seats must list every seat that is taken.", Read: "listing-the-seats"})
		reply.Lesson = "Seat 0 means the free seat with the lowest number."
		expectReply(o, o.Book("cy", 0), "2 HELD cy", reply)
		for _, show := range []string{"macbeth", "tosca", "carmen", "giselle"} {
			o.At(show).Expect(stage.Empty, story.Failure{Happened: "No seat has been booked at " + show + ", but some are taken.",
				Lesson: "Each show has its own seats. What do your shows share?", Read: "booking-a-seat"})
			expectReply(o, o.At(show).Book("cy", 0), "1 HELD cy", reply)
		}
	})
}

func TestBook_RejectsInvalidOrder(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Book rejects an order without a customer or with a seat that doesn't exist.", func(_ context.Context, o *stage.Office) {
		invalid := story.Failure{Misconception: "callers-mean-well", Happened: "An invalid order was accepted.",
			Lesson: "Anyone with curl can call Book. Validate the order before you change anything.", Read: "booking-a-seat"}
		o.Rejected(o.Book("ann", theater.House+1), codes.InvalidArgument, invalid)
		o.Rejected(o.Book("ann", -1), codes.InvalidArgument, invalid)
		o.Rejected(o.Book("", 7), codes.InvalidArgument, invalid)
		o.Rejected(o.Book("", 0), codes.InvalidArgument, invalid)
		o.Expect(stage.Empty, story.Failure{Happened: "Every order was rejected, but a seat is taken.", Lesson: "A rejected request must change nothing.", Read: "booking-a-seat"})
	})
}

func TestBook_RejectsTakenSeat(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A seat that is taken can't be booked.", func(ctx context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Expect("7 HELD ann", story.Failure{Happened: "Ann's booking is not on the seat map.", Lesson: "A booking must be remembered.", Read: "booking-a-seat"})
		o.Rejected(o.Book("bob", 7), codes.FailedPrecondition, story.Failure{Misconception: "only-sold-is-taken",
			Happened: "Bob booked the seat that Ann holds.", Lesson: "Ann has not paid yet, but the seat is hers while she does.", Read: "booking-a-seat"})
		o.Rejected(o.Book("ann", 7), codes.FailedPrecondition, story.Failure{Happened: "Ann booked the seat that she already holds.",
			Lesson: "A seat that is not free must be rejected, even for its holder.", Read: "booking-a-seat"})
		o.OK(o.Buy("ann", 7, "4242"))
		o.Wait(5 * time.Second)
		o.Rejected(o.Book("bob", 7), codes.FailedPrecondition, story.Failure{Happened: "Bob booked the seat that Ann has bought.",
			Lesson: "Only a free seat can be booked, and a purchase doesn't free it.", Read: "booking-a-seat"})
		client := o.Client()
		for n := range theater.House - 1 {
			_, err := client.Book(ctx, "hamlet", fmt.Sprint("customer-", n), 0)
			o.Need(err, story.Failure{Happened: fmt.Sprintf("An order for any seat failed when only %d of 200 seats were taken.", n+1),
				Lesson: "Seats are numbered from 1 to theater.House, inclusive.", Read: "booking-a-seat"})
		}
		o.Note("", "199 customers book any seat")
		o.Rejected(o.Book("bob", 0), codes.FailedPrecondition, story.Failure{Happened: "Bob got a seat, although 200 had already been given out.",
			Lesson: "There may be no free seat to pick.", Read: "booking-a-seat"})
	})
}

func TestBuy_ChargesCard(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Buy sells a seat if the card is good, and frees it otherwise.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("bob", 1), o.Book("ann", 2), o.Buy("ann", 2, "4242"))
		sold := stage.Outcome{Seats: "1 HELD bob, 2 SOLD ann", Card: theater.Price}
		o.ExpectOutcome("ann", sold, func(stage.Outcome) story.Failure {
			return story.Failure{Happened: "Ann bought seat 2 with a good card.", Lesson: "Charge the customer theater.Price once, and then sell the seat.", Read: "buying-a-seat"}
		})
		for _, card := range []string{"4242", payments.Declined} {
			again := o.Buy("ann", 2, card)
			o.ExpectOutcome("ann", sold, func(stage.Outcome) story.Failure {
				return story.Failure{Happened: "Ann called Buy again for a seat that she has already bought.", Lesson: "Only a seat that is still held needs a payment.", Read: "buying-a-seat"}
			})
			expectReply(o, again, "2 SOLD ann", story.Failure{Happened: "Ann called Buy again, and got the wrong reply.", Lesson: "Return the seat as it is.", Read: "buying-a-seat"})
		}
		declined := o.Buy("bob", 1, payments.Declined) // the reply may be a seat or an error
		o.ExpectOutcome("bob", stage.Outcome{Seats: "2 SOLD ann"}, func(got stage.Outcome) story.Failure {
			f := story.Failure{Happened: "Bob tried to buy seat 1 with a card that is declined.", Lesson: "The provider's answer decides what happens to the seat.", Read: "buying-a-seat"}
			if o.Store.Commits(theater.ShowGrainID("hamlet")) > 0 && declined.Err != nil && strings.HasPrefix(got.Seats, "1 HELD") {
				f.Lesson = stage.RollbackLesson
			}
			return f
		})
		lowest := story.Failure{Happened: "Seat 1 is free again, but an order for any seat didn't get it.",
			Lesson: "Seat 0 means the free seat with the lowest number, even if it was taken before.", Read: "booking-a-seat"}
		expectReply(o, o.Book("cy", 0), "1 HELD cy", lowest)
		o.Buy("cy", 1, payments.Declined) // this time, the freed seat is one that the show picked
		o.ExpectOutcome("cy", stage.Outcome{Seats: "2 SOLD ann"}, func(stage.Outcome) story.Failure {
			return story.Failure{Happened: "Cy tried to buy seat 1 with a card that is declined.", Lesson: "A decline must free the seat.", Read: "buying-a-seat"}
		})
		expectReply(o, o.Book("dee", 0), "1 HELD dee", lowest)
	})
}

func TestBuy_RequiresHold(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Only the customer who holds a seat can buy it.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7), o.Book("ann", 9), o.Buy("ann", 9, "4242"))
		o.Wait(5 * time.Second)
		stranger := story.Failure{Misconception: "the-buyer-is-the-holder",
			Happened: "Bob's purchase of the seat that Ann holds was accepted.", Lesson: "Book and Buy are separate requests, and anyone can send the second.", Read: "buying-a-seat"}
		o.Rejected(o.Buy("bob", 7, "4242"), codes.FailedPrecondition, stranger)
		o.Rejected(o.Buy("bob", 7, payments.Declined), codes.FailedPrecondition, stranger)
		o.Rejected(o.Buy("bob", 9, "4242"), codes.FailedPrecondition, story.Failure{Happened: "Bob's purchase of the seat that Ann has bought was accepted.",
			Lesson: "Only its owner may repeat the purchase of a seat.", Read: "buying-a-seat"})
		unbooked := story.Failure{Happened: "The purchase of a seat that is not held was accepted.", Lesson: "A seat must be held before it is sold.", Read: "buying-a-seat"}
		o.Rejected(o.Buy("bob", 8, "4242"), codes.FailedPrecondition, unbooked)
		for _, c := range []history.Call{o.Buy("", 8, "4242"), o.Buy("bob", 0, "4242"), o.Buy("bob", -1, "4242"), o.Buy("bob", theater.House+1, "4242")} {
			if c.Answer() != codes.InvalidArgument.String() {
				o.Rejected(c, codes.FailedPrecondition, unbooked)
			}
		}
		o.ExpectOutcome("bob", stage.Outcome{Seats: "7 HELD ann, 9 SOLD ann"}, func(stage.Outcome) story.Failure {
			return story.Failure{Happened: "All of Bob's purchases were rejected.", Lesson: "A rejected purchase must change no seat and charge no card.", Read: "buying-a-seat"}
		})
	})
}
