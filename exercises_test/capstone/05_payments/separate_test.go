package payments_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// The tests in this file make two purchases that have something in common: an instant, a seat number, or most of a name.

const separate = "telling-purchases-apart"

func TestBuy_SeparatesSimultaneousPurchases(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Two purchases that begin at the same instant are both paid for.", func(_ context.Context, o *stage.Office) {
		o.NeedWallet()
		o.Store.Slow(0) // so that the later steps of the purchases also read the same time
		for _, pair := range [][2]stage.Purchase{
			{{Show: "hamlet", Customer: "ann", Seat: 1}, {Show: "hamlet", Customer: "ann", Seat: 2}},
			{{Show: "tosca", Customer: "bob", Seat: 3}, {Show: "tosca", Customer: "cy", Seat: 4}},
			{{Show: "aida", Customer: "dee", Seat: 5}, {Show: "norma", Customer: "dee", Seat: 6}},
		} {
			a, b := pair[0], pair[1]
			a.Card, b.Card = "4242", "4242"
			o.OK(o.At(a.Show).Book(a.Customer, a.Seat), o.At(b.Show).Book(b.Customer, b.Seat))
			o.ClickTogether(a, b)
			expectSold(o, a, b, func(stage.Outcome) story.Failure {
				return story.Failure{Misconception: "the-clock-never-repeats", Read: separate,
					Happened: fmt.Sprintf("At the same instant, %s, and %s.", bought(a), bought(b)),
					Lesson: "Both charges had the same key, so the provider took the second for a retry. " +
						"Does your key depend on anything that differs between them? The time doesn't.",
					Otherwise: "Each purchase needs its own key and its own record, even if another begins at the same instant.",
				}.If(reusesKey(o.Payments.Attempts("")))
			})
		}
	})
}

func TestBuy_SeparatesShows(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Purchases of the same seat number at two shows each get their own outcome.", func(_ context.Context, o *stage.Office) {
		o.NeedWallet()
		for i, test := range []struct {
			first, second string
			outage        stage.Outage
		}{
			{"ann", "bob", stage.Working},
			{"cy", "cy", stage.Working},
			{"dee", "eve", stage.LoseRequests},
		} {
			a := stage.Purchase{Show: fmt.Sprint("aida-", i+1), Customer: test.first, Seat: 7, Card: "4242"}
			b := stage.Purchase{Show: fmt.Sprint("norma-", i+1), Customer: test.second, Seat: 7, Card: "4242"}
			o.OK(o.At(a.Show).Book(a.Customer, a.Seat), o.At(b.Show).Book(b.Customer, b.Seat))
			when := "At the same instant"
			if test.outage == stage.Working {
				o.ClickTogether(a, b)
			} else {
				when = "While the provider was failing"
				o.Payments.Fail("", test.outage)
				o.ClickTogether(a)
				o.Wait(3 * time.Second)
				o.ClickTogether(b)
				o.Wait(3 * time.Second)
				o.Payments.Fail("", stage.Working)
			}
			expectSold(o, a, b, func(stage.Outcome) story.Failure {
				seats := o.At(a.Show).Seats() + o.At(b.Show).Seats()
				return story.Failure{Misconception: "one-show-sells-at-a-time", Read: separate,
					Happened: fmt.Sprintf("%s, %s, and %s.", when, bought(a), bought(b)),
					Lesson: "One of the purchases never finished. Did the other overwrite its record? " +
						"Check that every identity and map key of a purchase includes the show.",
					Otherwise: "Each purchase needs its own key and its own record, even if another has the same seat number.",
				}.If(test.outage == stage.Working && strings.Contains(seats, "PAYING") && strings.Contains(seats, "SOLD"))
			})
		}

		faust, lear := o.At("faust"), o.At("lear")
		o.OK(o.Deposit("fay", 20_00), o.Deposit("gus", 5_00), faust.Book("fay", 7), lear.Book("gus", 7))
		o.ClickTogether(
			stage.Purchase{Show: "faust", Customer: "fay", Seat: 7, Card: payments.Declined},
			stage.Purchase{Show: "lear", Customer: "gus", Seat: 7, Card: "4242"})
		explain := because(story.Failure{Read: separate,
			Happened: "Fay had $20.00 and a declined card, and Gus had $5.00 and a good one. At the same instant, each bought seat 7 at a different show.",
			Lesson:   "Each purchase has its own card and its own credit, even if another has the same seat number."})
		faust.ExpectOutcome("fay", stage.Outcome{Seats: stage.Empty, Credit: 20_00}, explain)
		lear.ExpectOutcome("gus", stage.Outcome{Seats: "7 SOLD gus", Card: 45_00}, explain)
	})
}

// lookalikes are pairs of names that a careless conversion makes equal. The first is a control: a box office that
// fails with those names has another problem.
var lookalikes = []struct{ a, b, differ string }{
	{"carmen", "otello", ""},
	{"Lulu", "lulu", "in case"},
	{" manon", "manon", "in a leading space"},
	{"mary jo", "mary-jo", "in punctuation"},
	{"o/hara", "o_hara", "in punctuation"},
	{"zoë", "zoé", "in a letter that isn't ASCII"},
	{strings.Repeat("long", 16) + "1", strings.Repeat("long", 16) + "2", "in their last character"},
}

// lookalikeFailure returns the failure of two purchases whose names differ as described.
func lookalikeFailure(happened, differ string) story.Failure {
	f := story.Failure{Happened: happened, Read: separate,
		Lesson: "The names differ only " + differ + ". Does your code change a name before it compares it, or uses it in an identity or a key?"}
	if differ == "in case" {
		f.Misconception = "names-ignore-case"
	}
	return f.If(differ != "")
}

func TestBuy_SeparatesSimilarCustomers(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Customers with similar names have their own seats and their own money.", func(_ context.Context, o *stage.Office) {
		for i, names := range lookalikes {
			show := o.At(fmt.Sprint("hamlet-", i+1))
			o.OK(o.Deposit(names.a, 20_00), o.Deposit(names.b, 5_00), show.Book(names.a, 1), show.Book(names.b, 2))
			o.Rejected(show.Buy(names.b, 1, "4242"), codes.FailedPrecondition,
				lookalikeFailure(fmt.Sprintf("The customer %q could buy the seat that %q holds.", names.b, names.a), names.differ))
			show.Click(names.a, 1, payments.Slow)
			show.Click(names.b, 2, payments.Slow)
			seats := fmt.Sprintf("1 SOLD %s, 2 SOLD %s", names.a, names.b)
			explain := because(lookalikeFailure(
				fmt.Sprintf("The customer %q had $20.00 of credit and %q had $5.00, and each bought a seat.", names.a, names.b), names.differ))
			show.ExpectOutcome(names.a, stage.Outcome{Seats: seats, Card: 30_00}, explain)
			show.ExpectOutcome(names.b, stage.Outcome{Seats: seats, Card: 45_00}, explain)
		}
	})
}

func TestBuy_SeparatesSimilarShows(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A customer who buys seats at shows with similar names pays for each.", func(_ context.Context, o *stage.Office) {
		o.NeedWallet()
		for i, names := range lookalikes {
			a := stage.Purchase{Show: names.a, Customer: fmt.Sprint("customer-", i+1), Seat: 7, Card: payments.Slow}
			b := a
			b.Show = names.b
			buyBoth(o, a, b, because(lookalikeFailure(fmt.Sprintf("The customer %s, and then at %q.", bought(a), b.Show), names.differ)))
		}
	})
}

func TestBuy_SeparatesJoinedNames(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Two purchases are both paid for, whatever characters their names contain.", func(_ context.Context, o *stage.Office) {
		o.NeedWallet()
		for i, sep := range []string{"/", ":", "-", "|", "_", ".", ",", "#", "@", " "} {
			name := func(text string) string { return fmt.Sprint(text, i+1) } // so that every pair starts with new grains
			for _, pair := range [][2]stage.Purchase{
				{{Customer: name("ann") + sep + "lee", Show: name("tosca")}, {Customer: name("ann"), Show: "lee" + sep + name("tosca")}},
				{{Show: name("aida") + sep + "live", Customer: name("bob")}, {Show: name("aida"), Customer: "live" + sep + name("bob")}},
			} {
				a, b := pair[0], pair[1]
				a.Seat, a.Card, b.Seat, b.Card = 7, payments.Slow, 7, payments.Slow
				buyBoth(o, a, b, func(stage.Outcome) story.Failure {
					return story.Failure{Misconception: "no-name-has-a-separator", Read: separate,
						Happened:  fmt.Sprintf("The customer %s, and %s.", bought(a), bought(b)),
						Lesson:    "Both charges had the same key. Can you split your key back into its parts if a name contains the separator?",
						Otherwise: fmt.Sprintf("A name may contain any character, even %q. Check the places where your code joins or splits names.", sep),
					}.If(reusesKey(o.Payments.Attempts("")))
				})
			}
		}
	})
}

func bought(p stage.Purchase) string {
	return fmt.Sprintf("%q bought seat %d at %q", p.Customer, p.Seat, p.Show)
}

// buyBoth starts one purchase and, a moment later, another. It expects both to succeed.
func buyBoth(o *stage.Office, a, b stage.Purchase, explain func(stage.Outcome) story.Failure) {
	for _, p := range []stage.Purchase{a, b} {
		o.OK(o.At(p.Show).Book(p.Customer, p.Seat))
		o.ClickTogether(p)
	}
	expectSold(o, a, b, explain)
}

// expectSold expects two seats to be sold and paid for by card. They must be the only purchases of their customers and shows.
func expectSold(o *stage.Office, a, b stage.Purchase, explain func(stage.Outcome) story.Failure) {
	both := []stage.Purchase{a, b}
	for _, p := range both {
		var want stage.Outcome
		var seats []string
		for _, q := range both {
			if q.Show == p.Show {
				seats = append(seats, fmt.Sprint(q.Seat, " SOLD ", q.Customer))
			}
			if q.Customer == p.Customer {
				want.Card += theater.Price
			}
		}
		want.Seats = strings.Join(seats, ", ")
		o.At(p.Show).ExpectOutcome(p.Customer, want, explain)
	}
}
