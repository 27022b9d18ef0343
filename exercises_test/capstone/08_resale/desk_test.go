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

	resale "github.com/protocluster/workshop/chapters/capstone/08_resale"
	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const (
	price = 60_00
	good  = "4242" // a card
)

var yours = stage.Extension{Kinds: resale.Kinds, Messages: resale.Messages}

// failed records whether a test has failed.
var failed bool

func noteFailure(t *testing.T) {
	t.Helper()
	t.Cleanup(func() { failed = failed || t.Failed() })
}

// slow skips a test that takes seconds if the learner already has a failure to look at.
func slow(t *testing.T) {
	t.Helper()
	if noteFailure(t); failed {
		t.Skip("It runs once the earlier tests pass. To run it anyway, select it with -run.")
	}
}

// A desk makes requests for one seat of the learner's box office and resale service, and records them in the story.
type desk struct {
	*stage.Office

	ctx   context.Context
	show  string
	seat  int32
	start *books // after the box office's own sales
	open  *period
}

// run calls f with a desk for seat 7 of "hamlet", which ann has bought.
func run(t *testing.T, claim string, f func(d desk)) {
	t.Helper()
	noteFailure(t)
	yours.Run(t, claim, func(ctx context.Context, o *stage.Office) { f(newDesk(ctx, o)) })
}

func newDesk(ctx context.Context, o *stage.Office) desk {
	if !o.Hosts(market.ResaleGrainKind) {
		unwritten(o.Story, "a kind from market.NewResaleKind")
	}
	o.NeedWallet()
	return desk{Office: o, ctx: ctx, start: new(books), open: new(period)}.sell("hamlet", 7)
}

// unwritten ends the test because the learner has yet to write what it names.
func unwritten(s *story.Story, what string) {
	s.Need(s.Did(what, todo.Error("6.8")), story.Failure{Read: "what-to-write"})
}

// sell makes ann buy a seat from the box office, and returns a desk for it.
func (d desk) sell(show string, seat int32) desk {
	d.show, d.seat = show, seat
	c := d.Client()
	_, err := c.Book(d.ctx, show, "ann", seat)
	if err = errors.Join(err, c.Buy(d.ctx, show, "ann", seat, good)); err == nil {
		err = await(func() error {
			seats, err := c.Seats(d.ctx, show)
			if err == nil && !slices.ContainsFunc(seats.GetTaken(), func(s *theater.Seat) bool {
				return s.GetNumber() == seat && s.GetStatus() == theater.Status_SOLD
			}) {
				err = errors.New("the seat was never marked as sold")
			}
			return err
		})
	}
	d.Need(err, story.Failure{Happened: "Your box office could not sell a seat.", Lesson: "This stage needs a box office that passes Payments."})
	d.start.paid[0] += theater.Price
	d.closePeriod()
	return d
}

func (d desk) client() *market.Client { return market.NewClient(d.Node(), d.show, &d.Payments.Fake) }

func (d desk) String() string { return fmt.Sprintf("%s, seat %d", d.show, d.seat) }

// do sends r, and ends the test if it gets no answer.
func (d desk) do(r request) request {
	r = r.send(d.ctx, d.client(), d.seat)
	d.record(r)
	return r
}

func (d desk) record(r request) {
	d.Note("", "%v: %v", d, r)
	if r.method == "Buy" && r.err == nil {
		d.open.purchases = append(d.open.purchases, r)
	}
	if !r.answered() {
		d.Need(r.err, story.Failure{Happened: r.method + " was neither accepted nor rejected, however often it was repeated.", Read: "the-rules"})
	}
}

// accept ends the test unless all of the requests are accepted.
func (d desk) accept(requests ...request) {
	for _, r := range requests {
		d.Need(d.do(r).err, story.Failure{Happened: "The rules allow this " + r.method + ", but it was rejected.", Read: "the-api"})
	}
}

// reject ends the test unless r is rejected with the given code. It reports f if r is accepted.
func (d desk) reject(r request, want codes.Code, f story.Failure) {
	if r = d.do(r); status.Code(r.err) == want {
		return
	}
	if r.err != nil {
		f = story.Failure{Happened: r.method + " failed as it should, but with the wrong code.", Read: "the-api"}
	}
	f.Got, f.Want = r.answer(), want
	d.Fatal(f)
}

func (d desk) ticket() ticket {
	t, err := d.client().Lookup(d.ctx, d.seat)
	d.Need(err, story.Failure{Happened: "Lookup failed for a seat that has been sold.", Read: "the-api"})
	return ticketOf(t)
}

// books returns the money that resales have moved.
func (d desk) books() books {
	b, err := readBooks(d.ctx, d.client())
	d.Need(err, story.Failure{Happened: "Your box office could not report a balance."})
	return b.without(*d.start)
}

// An outcome is a ticket, and the money that all resales have moved.
type outcome struct {
	ticket ticket
	books  books
}

func (u outcome) String() string { return fmt.Sprintf("%v; %v", u.ticket, u.books) }

// sale returns the outcome in which buyer has bought the ticket from ann, and nothing else has happened.
func sale(buyer string) outcome {
	return outcome{ticket{owner: buyer}, books{}.with(ticket{owner: "ann", cents: price, buyer: buyer})}
}

// expect waits for the wanted outcome, and checks that it lasts. Otherwise it ends the test with the
// failure that explain returns for the actual outcome.
func (d desk) expect(want outcome, explain func(got outcome) story.Failure) {
	var got outcome
	reached := func() bool {
		got = outcome{d.ticket(), d.books()}
		return got == want
	}
	if eventually(reached) {
		if testkit.Advance(4 * time.Second); reached() { // longer than a slow card takes
			d.Note("", "%v: %v", d, got)
			d.closePeriod()
			return
		}
	}
	f := d.overcharge(explain(got))
	f.Got, f.Want = got, want
	d.Fatal(f)
}

// because returns an explanation that has no lesson.
func because(happened string) func(outcome) story.Failure {
	return func(outcome) story.Failure { return story.Failure{Happened: happened, Read: "the-rules"} }
}
