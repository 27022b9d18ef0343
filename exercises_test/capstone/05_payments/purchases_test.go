package payments_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// The tests in this file have more than one purchase, or a purchase that overlaps another request.

func TestBuy_DoubleClickPaysOnce(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A customer who clicks Buy again, with a new idempotency key, pays once.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Click("ann", 7, payments.Slow)
		o.Click("ann", 7, payments.Slow)
		o.Click("ann", 7, "4242")
		o.Rejected(o.Buy("bob", 7, "4242"), codes.FailedPrecondition, story.Failure{Happened: "Bob's purchase of the seat that Ann is paying for was accepted.",
			Lesson: "The seat is Ann's until the provider answers.", Read: "finishing-a-purchase"})
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 SOLD ann", Card: theater.Price}, func(stage.Outcome) story.Failure {
			attempts := o.Payments.Attempts("ann")
			return story.Failure{Misconception: "a-customer-clicks-once", Happened: "Ann clicked Buy three times while her card was being charged.",
				Lesson: "Each click has its own key, so it is not a retry. What does the seat's status say about the first?", Read: "finishing-a-purchase",
			}.If(slices.ContainsFunc(attempts, func(a stage.Attempt) bool { return a.Card == "4242" }))
		})
		o.OK(o.Book("ann", 8))
		o.Click("ann", 8, payments.Slow)
		o.Click("ann", 8, payments.Declined)
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 SOLD ann, 8 SOLD ann", Card: 2 * theater.Price}, because(story.Failure{
			Happened: "Ann clicked Buy with a bad card while her good one was being charged.", Lesson: "A second click must not affect the payment that is in progress.", Read: "finishing-a-purchase"}))
	})
}

func TestBuy_ConcurrentPurchasesShareCredit(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A customer who buys three seats at once spends the credit once, and gets each seat's own outcome.", func(_ context.Context, o *stage.Office) {
		tosca := o.At("tosca")
		o.OK(o.Deposit("ann", 20_00), o.Book("ann", 1), o.Book("ann", 2), tosca.Book("ann", 3))
		o.Payments.Fail("ann", stage.LoseRequests) // so that all three are in progress together
		o.Click("ann", 1, "4242")
		o.Wait(3 * time.Second)
		o.Click("ann", 2, payments.Declined)
		tosca.Click("ann", 3, "5555")
		o.Wait(3 * time.Second)
		o.Payments.Fail("ann", stage.Working)
		explain := func(got stage.Outcome) story.Failure {
			f := story.Failure{Happened: "Ann had $20.00 of credit, and bought seats 1 and 2 at hamlet and seat 3 at tosca while the provider was failing. Only the card for seat 2 is declined.", Read: "the-wallet"}
			if got.Card != 60_00 || charges(o.Payments.Attempts("ann")) != 2 {
				return f.If(false)
			}
			f.Misconception, f.Lesson = "one-purchase-at-a-time", "Two purchases counted on the same credit. When does a purchase take its share from the wallet?"
			return f
		}
		o.ExpectOutcome("ann", stage.Outcome{Seats: "1 SOLD ann", Card: 80_00}, explain)
		tosca.ExpectOutcome("ann", stage.Outcome{Seats: "3 SOLD ann", Card: 80_00}, explain)
	})
}

func TestBuy_PaysForEverySeat(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Every purchase is paid for, however much it resembles an earlier one.", func(_ context.Context, o *stage.Office) {
		const splitKey = "Can you split your key back into its parts?"
		paid := map[string]int64{}
		buy := func(customer, show string, seat int32, seats string, f story.Failure) {
			o.OK(o.At(show).Book(customer, seat), o.At(show).Buy(customer, seat, "4242"))
			paid[customer] += theater.Price
			o.At(show).ExpectOutcome(customer, stage.Outcome{Seats: seats, Card: paid[customer]}, func(stage.Outcome) story.Failure {
				f.Lesson, f.Read = "Two purchases had the same key, so the provider took the second for a retry. "+f.Lesson, "charging-the-card"
				return f.If(reusesKey(o.Payments.Attempts("")))
			})
		}
		buy("ann", "henry-4", 12, "12 SOLD ann", story.Failure{Happened: "Ann bought a seat."})
		buy("ann", "henry-4", 13, "12 SOLD ann, 13 SOLD ann", story.Failure{Happened: "Ann bought a second seat."})
		buy("ann", "tosca", 12, "12 SOLD ann", story.Failure{Misconception: "there-is-only-one-show",
			Happened: "Ann bought seat 12 at a second show.", Lesson: "What distinguishes them?"})
		buy("ann", "henry-41", 2, "2 SOLD ann", story.Failure{Happened: "Ann bought seat 12 at henry-4, and seat 2 at henry-41.", Lesson: splitKey})
		buy("bob", "carmen", 12, "12 SOLD bob", story.Failure{Happened: "Bob bought his first seat.", Lesson: "All customers and shows share the provider's keys."})
		o.Restart(time.Second)
		buy("ann", "henry-4", 14, "12 SOLD ann, 13 SOLD ann, 14 SOLD ann", story.Failure{Happened: "Ann bought another seat after a restart.", Lesson: "What did the restart reset?"})

		// A name that ends in a digit runs into a number that follows it: "lear-1" and 11, or "lear-11" and 1.
		var sold []string
		for seat := int32(11); seat > 0; seat-- {
			sold = slices.Insert(sold, 0, fmt.Sprint(seat, " SOLD cy1"))
			buy("cy1", "lear-1", seat, strings.Join(sold, ", "), story.Failure{Happened: "The customer cy1 bought seats 11 to 1 at lear-1, in that order.", Lesson: splitKey})
		}
		buy("cy1", "lear-11", 1, "1 SOLD cy1", story.Failure{Happened: "The customer cy1 bought 11 seats at lear-1, and then one at lear-11.", Lesson: splitKey})
		buy("cy11", "faust", 1, "1 SOLD cy11", story.Failure{Misconception: "joined-parts-stay-distinct",
			Happened: "The customer cy1 bought 12 seats, and then cy11 bought one.", Lesson: splitKey})

		aida, norma := o.At("aida"), o.At("norma")
		o.OK(aida.Book("dee", 7), norma.Book("dee", 7))
		aida.Click("dee", 7, payments.Slow)
		norma.Click("dee", 7, payments.Slow)
		for _, show := range []*stage.Office{aida, norma} {
			show.ExpectOutcome("dee", stage.Outcome{Seats: "7 SOLD dee", Card: 2 * theater.Price}, because(story.Failure{
				Happened: "Dee bought seat 7 at aida, and seat 7 at norma while the first payment was in progress.",
				Lesson:   "The two purchases have the same customer and seat number. What keeps them apart while both are in progress?", Read: "the-invariant"}))
		}
	})
}

func TestBuy_AcceptsSecondCard(t *testing.T) {
	stage.Run(t, 10*time.Minute, "After a decline, a customer can book the seat again and pay with another card.", func(_ context.Context, o *stage.Office) {
		try := func(customer, card, happened string, want stage.Outcome) {
			o.OK(o.Book(customer, 7))
			o.Click(customer, 7, card)
			o.ExpectOutcome(customer, want, func(stage.Outcome) story.Failure {
				return story.Failure{Misconception: "a-seat-is-bought-once", Happened: happened, Read: "charging-the-card",
					Lesson: "This purchase had the key of one that was declined, so the provider took it for a retry. What distinguishes the two?",
				}.If(slices.ContainsFunc(o.Payments.Attempts(""), stage.Attempt.Conflicts))
			})
		}
		try("bob", payments.Declined, "Bob's card was declined.", stage.Outcome{Seats: stage.Empty})
		o.OK(o.Deposit("ann", 10_00))
		try("ann", payments.Declined, "Ann's card was declined, after Bob's.", stage.Outcome{Seats: stage.Empty, Credit: 10_00})
		o.OK(o.Deposit("ann", 10_00))
		try("ann", payments.Declined, "Ann made a deposit, and tried the declined card again.", stage.Outcome{Seats: stage.Empty, Credit: 20_00})
		try("ann", "4242", "Ann's card was declined, so she tried a good one.", stage.Outcome{Seats: "7 SOLD ann", Card: 30_00})
		o.Restart(time.Hour)
		o.ExpectOutcome("ann", stage.Outcome{Seats: "7 SOLD ann", Card: 30_00}, because(story.Failure{Happened: "Ann's purchase had finished, but an hour and a restart changed its outcome.",
			Lesson: "Was the outcome saved? Did something that an earlier hold or purchase scheduled come due?", Read: "the-invariant"}))
	})
}

func TestRefund_KeepsConcurrentDeposit(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A deposit that is made during a payment survives the payment's refund.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Deposit("ann", 20_00), o.Book("ann", 7))
		o.Payments.Fail("ann", stage.LoseResponses)
		o.Click("ann", 7, payments.Declined)
		stage.Await(func() bool { return len(o.Payments.Attempts("ann")) > 0 })
		time.AfterFunc(3*time.Second, func() { o.Payments.Fail("ann", stage.Working) }) // the deposit may wait for the payment
		o.OK(o.Deposit("ann", 5_00))
		o.ExpectOutcome("ann", stage.Outcome{Seats: stage.Empty, Credit: 25_00}, func(got stage.Outcome) story.Failure {
			f := story.Failure{Happened: "Ann had $20.00, and deposited $5.00 while the provider was failing. Her card is declined.", Read: "refunds"}
			if strings.Contains(got.Seats, "SOLD") {
				f.Lesson = "The seat was sold, but the provider never confirmed a charge. A timeout doesn't mean that it succeeded."
				return f
			}
			f.Misconception, f.Lesson = "the-balance-stands-still", "The wallet has what it had before the purchase. What else happened to it in the meantime?"
			return f.If(got == stage.Outcome{Seats: stage.Empty, Credit: 20_00})
		})
	})
}

func TestRefund_MayExceedDepositLimit(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A refund returns all of the credit, however much the wallet has by then.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Deposit("ann", 20_00), o.Book("ann", 7))
		o.Payments.Fail("ann", stage.LoseResponses)
		o.Click("ann", 7, payments.Declined)
		stage.Await(func() bool { return len(o.Payments.Attempts("ann")) > 0 })
		time.AfterFunc(3*time.Second, func() { o.Payments.Fail("ann", stage.Working) }) // the deposit may wait for the payment
		o.OK(o.Deposit("ann", theater.MaxDeposit-5_00))
		o.ExpectOutcome("ann", stage.Outcome{Seats: stage.Empty, Credit: theater.MaxDeposit + 15_00}, func(got stage.Outcome) story.Failure {
			return story.Failure{Misconception: "the-limit-is-on-the-balance", Read: "refunds",
				Happened: "Ann had $20.00, and deposited $995.00 while the provider was failing. Her card is declined.",
				Lesson:   "The balance stopped at theater.MaxDeposit. That is the limit of one deposit, not of a wallet.",
			}.If(got == stage.Outcome{Seats: stage.Empty, Credit: theater.MaxDeposit})
		})
	})
}

func TestRefund_FreesOnlyItsSeat(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A declined card frees the seat that it was to pay for, and no other.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7), o.Book("ann", 8), o.Book("bob", 9))
		o.Click("ann", 7, payments.Declined)
		o.ExpectOutcome("ann", stage.Outcome{Seats: "8 HELD ann, 9 HELD bob"}, func(got stage.Outcome) story.Failure {
			return story.Failure{Misconception: "a-decline-ends-the-visit", Happened: "Ann held seats 7 and 8, and her card was declined for seat 7.",
				Lesson: "The decline also ended Ann's other hold. She may still pay for that seat with another card.", Read: "refunds",
			}.If(got.Seats == "9 HELD bob")
		})
	})
}

func TestBuy_TracksCreditOfEachPurchase(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Each purchase in progress has its own share of the credit, even if another has the same seat number or show.", func(_ context.Context, o *stage.Office) {
		// overlap starts three purchases during an outage, each after a deposit of a different amount.
		overlap := func(customer, card string, first, second *stage.Office) {
			o.OK(first.Book(customer, 7), second.Book(customer, 7), first.Book(customer, 8))
			o.Payments.Fail(customer, stage.LoseRequests)
			time.AfterFunc(9*time.Second, func() { o.Payments.Fail(customer, stage.Working) }) // a deposit may wait for a payment
			for _, p := range []struct {
				show   *stage.Office
				seat   int32
				credit int64
			}{{first, 7, 20_00}, {second, 7, 10_00}, {first, 8, 5_00}} {
				o.OK(o.Deposit(customer, p.credit))
				p.show.Click(customer, p.seat, card)
				o.Wait(3 * time.Second)
			}
		}
		const happened = " bought seat 7 at two shows and then seat 8 while the provider was failing, after deposits of $20.00, $10.00 and $5.00."
		overlap("ann", payments.Declined, o, o.At("tosca"))
		for _, show := range []*stage.Office{o, o.At("tosca")} {
			show.ExpectOutcome("ann", stage.Outcome{Seats: stage.Empty, Credit: 35_00}, func(got stage.Outcome) story.Failure {
				return story.Failure{Misconception: "a-seat-number-names-a-purchase", Happened: "Ann" + happened + " Her card is declined.", Read: "refunds",
					Lesson: "The wallet is $10.00 short, as if both purchases of seat 7 had refunded the second one's credit. What keeps their records apart?",
				}.If(got == stage.Outcome{Seats: stage.Empty, Credit: 25_00})
			})
		}
		aida, norma := o.At("aida"), o.At("norma")
		overlap("bob", "4242", aida, norma)
		explain := because(story.Failure{Happened: "Bob" + happened, Read: "the-invariant"}.If(false))
		aida.ExpectOutcome("bob", stage.Outcome{Seats: "7 SOLD bob, 8 SOLD bob", Card: 115_00}, explain)
		norma.ExpectOutcome("bob", stage.Outcome{Seats: "7 SOLD bob", Card: 115_00}, explain)
	})
}
