package resale_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestResale_MovesTicketAndMoney(t *testing.T) {
	run(t, "The buyer gets the ticket and pays its latest price, and the seller receives it.", func(d desk) {
		d.expect(outcome{ticket: ticket{owner: "ann"}}, because("A ticket doesn't start with the customer who bought it from the box office."))
		d.accept(offer("ann", 2*price), withdraw("ann"))
		d.expect(outcome{ticket: ticket{owner: "ann"}}, because("Withdraw didn't restore the ticket."))
		d.accept(offer("ann", 2*price), offer("ann", price))
		d.expect(outcome{ticket: ticket{owner: "ann", cents: price}}, because("The ticket doesn't show the latest offer."))
		d.accept(buy("bob", price, good))
		d.expect(sale("bob"), because("The purchase didn't settle as the rules require."))
		later := d.sell("hamlet", 8)
		later.Need(later.do(offer("ann", price)).err,
			story.Failure{Happened: "Ann bought seat 8 after the first resale, and her Offer was rejected.", Read: "the-api"})
	})
}

func TestResale_RejectsWhatRulesForbid(t *testing.T) {
	run(t, "A request that the rules don't allow is rejected, and changes nothing.", func(d desk) {
		forbid := func(d desk, r request, code codes.Code, what string) {
			d.reject(r, code, story.Failure{Happened: r.method + " was accepted " + what + ".", Read: "the-api"})
		}
		forbid(d, offer("", price), codes.InvalidArgument, "without a customer")
		forbid(d, offer("ann", 0), codes.InvalidArgument, "without a price")
		forbid(d, offer("ann", -1), codes.InvalidArgument, "with a negative price")
		forbid(d, offer("ann", theater.MaxDeposit+1), codes.InvalidArgument, "with a price that no wallet accepts")
		forbid(d, offer("bob", price), codes.FailedPrecondition, "from a customer who doesn't own the ticket")
		forbid(d, withdraw("ann"), codes.FailedPrecondition, "for a seat that is not on offer")
		forbid(d, buy("bob", price, good), codes.FailedPrecondition, "for a seat that is not on offer")
		forbid(d, buy("bob", 0, good), codes.FailedPrecondition, "for a seat that is not on offer")
		held := d
		held.seat = 8
		d.OK(d.Book("ann", held.seat))
		forbid(held, offer("ann", price), codes.FailedPrecondition, "for a seat that is only held")
		if _, err := d.client().Lookup(d.ctx, held.seat); status.Code(err) != codes.FailedPrecondition {
			d.Fatal(story.Failure{Happened: "Lookup didn't reject a seat that is only held.", Got: status.Code(err), Want: codes.FailedPrecondition, Read: "the-api"})
		}
		d.accept(offer("ann", theater.MaxDeposit), offer("ann", price))
		forbid(d, withdraw("bob"), codes.FailedPrecondition, "from a customer who doesn't own the ticket")
		forbid(d, buy("", price, good), codes.InvalidArgument, "without a customer")
		forbid(d, buy("ann", price, good), codes.FailedPrecondition, "from the ticket's owner")
		forbid(d, buy("bob", price-1, good), codes.FailedPrecondition, "at another price than the offer's")
		forbid(d, buy("bob", price+1, good), codes.FailedPrecondition, "at another price than the offer's")
		d.accept(buy("bob", price, good))
		d.expect(sale("bob"), because("The purchase didn't settle as the rules require."))
		forbid(d, offer("ann", price), codes.FailedPrecondition, "from the ticket's previous owner")
		forbid(d, buy("cy", price, good), codes.FailedPrecondition, "for an offer that has been taken")
		d.Payments.Fail("ann", stage.LoseResponses)
		_ = d.Client().Buy(d.ctx, held.show, "ann", held.seat, good) // a box office may wait for the payment until the call times out
		forbid(held, offer("ann", price), codes.FailedPrecondition, "for a seat that is still being paid for")
	})
}

func TestResale_DeclineKeepsOffer(t *testing.T) {
	run(t, "After a declined card, the seat is on offer as before.", func(d desk) {
		d.accept(offer("ann", price), buy("bob", price, payments.Declined))
		d.expect(outcome{ticket: ticket{owner: "ann", cents: price}}, because("A declined purchase has left a trace."))
		d.accept(buy("bob", price, good))
		d.expect(sale("bob"), d.unpaid("A second card didn't buy the seat."))
	})
}

func TestResale_ChargesEverySale(t *testing.T) {
	run(t, "Each sale is paid for, even if it resembles an earlier one.", func(d desk) {
		var want outcome
		for i, step := range []struct {
			at            desk
			seller, buyer string
		}{{d.sell("tosca", 7), "ann", "bob"}, {d, "ann", "bob"}, {d, "bob", "ann"}, {d, "ann", "bob"}} {
			step.at.accept(offer(step.seller, price), buy(step.buyer, price, good))
			want = outcome{ticket{owner: step.buyer}, want.books.with(ticket{owner: step.seller, cents: price, buyer: step.buyer})}
			explain := d.unpaid("A purchase didn't settle as the rules require.")
			step.at.expect(want, func(got outcome) story.Failure {
				f := explain(got)
				if i == 1 { // the sales differ only in their show
					f.Misconception = ""
				}
				return f
			})
		}
	})
}

// unpaid explains a purchase that had its own reason to be charged, and wasn't.
func (d desk) unpaid(happened string) func(outcome) story.Failure {
	before := len(d.Payments.Attempts(""))
	return func(outcome) story.Failure {
		reused := slices.ContainsFunc(d.Payments.Attempts("")[before:], func(a stage.Attempt) bool { return a.First != nil })
		return story.Failure{Misconception: "a-seat-is-sold-once", Happened: happened, Read: "the-rules",
			Lesson: "The provider had seen this charge's key before, so it took no money. What makes two purchases different?"}.If(reused)
	}
}

func TestResale_HasOneWinner(t *testing.T) {
	run(t, "While a purchase is pending, no other request can change the ticket.", func(d desk) {
		d.Payments.Fail("bob", stage.LoseResponses)
		d.accept(offer("ann", price), buy("bob", price, good))
		for _, r := range []request{buy("cy", price, good), buy("bob", price, good), offer("ann", 2*price), withdraw("ann")} {
			d.reject(r, codes.FailedPrecondition, story.Failure{Misconception: "only-buyers-compete", Read: "the-rules",
				Happened: r.method + " was accepted while bob's purchase was pending.",
				Lesson:   "Bob's card may already have been charged. Which requests could take away what he is paying for?",
			}.If(r.method != "Buy"))
		}
		if got, want := d.ticket(), (ticket{owner: "ann", cents: price, buyer: "bob"}); got != want {
			d.Fatal(story.Failure{Happened: "Lookup doesn't show the pending purchase.", Got: got, Want: want, Read: "the-api"})
		}
		d.Payments.Fail("bob", stage.Working)
		d.expect(sale("bob"), because("The purchase didn't settle once the provider answered."))
	})
}

func TestResale_AnswersRepeatsAlike(t *testing.T) {
	run(t, "A repeated request gets its first answer, and has no second effect.", func(d desk) {
		send := func(again string) {
			ctx, cancel := context.WithTimeout(d.ctx, time.Minute)
			defer cancel()
			c := market.NewResaleGrainClient(d.Node(), d.show)
			_, offerErr := c.Offer(ctx, &market.OfferRequest{Customer: "ann", Seat: d.seat, Cents: price}, cluster.WithIdempotencyKey("a"))
			_, buyErr := c.Buy(ctx, &market.BuyRequest{Customer: "bob", Seat: d.seat, Cents: price, Card: good}, cluster.WithIdempotencyKey("b"))
			d.Need(d.Did("ann offers the seat and bob buys it"+again, errors.Join(offerErr, buyErr)),
				story.Failure{Happened: "A request was not accepted" + again + ".", Read: "the-rules"})
			d.expect(sale("bob"), because("The purchase didn't settle as the rules require."))
		}
		d.open.purchases = []request{buy("bob", price, good)}
		send("")
		d.Crash(time.Second)
		send(" again, with the same key")
	})
}

func TestResale_SlowCardDelaysNobodyElse(t *testing.T) {
	run(t, "A customer's trouble with the provider delays no request, and no other customer's purchase.", func(d desk) {
		other := d.sell("hamlet", 8)
		d.Payments.Fail("bob", stage.LoseResponses)
		d.accept(offer("ann", price))
		other.accept(offer("ann", price))
		prompt := func(at desk, r request) {
			r = at.do(r)
			at.Need(r.err, story.Failure{Happened: "The rules allow this " + r.method + ", but it was rejected.", Read: "the-api"})
			if took := r.end.Sub(r.start); took > time.Second {
				d.Fatal(story.Failure{Misconception: "the-ledger-can-wait", Happened: r.method + " was answered late while bob's card was slow.",
					Got: took, Want: "at most 1s", Read: "the-rules",
					Lesson: "A grain handles one message at a time. What was this one doing when the request arrived?"})
			}
		}
		prompt(d, buy("bob", price, payments.Slow))
		for range 6 {
			d.Wait(500 * time.Millisecond)
			prompt(other, offer("ann", price))
		}
		prompt(other, buy("cy", price, good))
		if !eventually(func() bool { return other.ticket() == ticket{owner: "cy"} }) {
			d.Fatal(story.Failure{Happened: "Cy's purchase didn't settle while the provider was timing out for bob.",
				Got: other.ticket(), Want: ticket{owner: "cy"}, Read: "the-rules",
				Lesson: "The provider was never asked about cy. Undelayed messages from one sender to one receiver are handled in order.",
			}.If(len(d.Payments.Attempts("cy")) == 0))
		}
	})
}

func TestResale_SlowCardsDoNotQueueUp(t *testing.T) {
	run(t, "A purchase with a slow card settles, and doesn't wait for another customer's.", func(d desk) {
		settle := func(at desk) time.Duration {
			at.accept(offer("ann", price), buy("cy", price, payments.Slow))
			began := time.Now()
			for at.ticket() != (ticket{owner: "cy"}) {
				if time.Since(began) > market.SettleWithin {
					d.Fatal(story.Failure{Happened: "Cy's card takes three seconds to answer, and the purchase never settled.",
						Got: at.ticket(), Want: ticket{owner: "cy"}, Read: "the-rules"})
				}
				testkit.Advance(500 * time.Millisecond)
			}
			return time.Since(began)
		}
		var seats []desk
		for seat := range int32(13) {
			seats = append(seats, d.sell("hamlet", 10+seat))
		}
		alone := settle(d)
		for _, at := range seats[1:] {
			at.accept(offer("ann", price), buy("bob", price, payments.Slow))
		}
		if took := settle(seats[0]); took > 2*alone+15*time.Second { // a design that polls may take a round longer
			d.Fatal(story.Failure{Happened: "Cy's purchase waited for bob's twelve slow charges.",
				Got: took, Want: fmt.Sprint("about ", alone, ", as without them"), Read: "the-rules"})
		}
	})
}

func TestResale_SettlesAfterOutageAndCrash(t *testing.T) {
	run(t, "A purchase outlasts a long outage and a crash, and settles without another request.", func(d desk) {
		d.Payments.Fail("", stage.LoseResponses)
		d.accept(offer("ann", price), buy("bob", price, good))
		d.Wait(70 * time.Second)
		d.Crash(time.Second)
		d.Payments.Fail("", stage.Working)
		d.Note("", "the provider works again")
		want := sale("bob")
		unprompted := eventually(func() bool { return d.books() == want.books })
		d.expect(want, func(got outcome) story.Failure {
			return story.Failure{Misconception: "a-lock-must-expire", Happened: "The purchase didn't settle as the rules require.", Read: "the-rules",
				Lesson: "The seat went back on offer although bob's card had been charged. What does a timeout tell you about a charge?",
			}.If(got.ticket == ticket{owner: "ann", cents: price} && got.books.paid == want.books.paid)
		})
		if !unprompted {
			d.Fatal(story.Failure{Happened: fmt.Sprintf("The purchase had not settled after %v. It did once Lookup was called.", market.SettleWithin),
				Lesson: "After a crash, only a message or a reminder in the store activates a grain that gets no requests.", Read: "the-rules"})
		}
	})
}
