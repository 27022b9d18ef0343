package stage

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/history"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Empty describes a seat map in which no seat is taken.
const Empty = history.Empty

// optionalKey begins the keys that a browser's grain.js generates. A kind that stores no keys, as in the first stage,
// ignores those, and would refuse any other.
const optionalKey = "grain.js-"

// attempt sends c once, and returns it with its result.
func attempt(ctx context.Context, node *cluster.Cluster, log *recorder, c history.Call) history.Call {
	kind, name, _ := strings.Cut(string(c.Method), "/")
	c.Reply, c.Err = grain.Call[proto.Message](ctx, grain.NewClient(node, kind, c.Identity), grain.Method{Name: name}, c.Request,
		cluster.WithIdempotencyKey(optionalKey+c.Key))
	if c.Err != nil {
		c.Reply = nil
		log.failedCall(c)
	}
	return c
}

// newClient returns a client that makes each attempt with send.
func newClient(send func(ctx context.Context, c history.Call) history.Call) *crowd.Client {
	return crowd.New(func(ctx context.Context, method, identity, key string, request, reply proto.Message) error {
		c := send(ctx, history.Call{Method: history.Method(method), Identity: identity, Key: key, Request: request})
		if c.Err == nil {
			proto.Merge(reply, c.Reply)
		}
		return c.Err
	})
}

// Client returns a new client, whose calls are not recorded in the story.
func (o *Office) Client() *crowd.Client {
	return newClient(func(ctx context.Context, c history.Call) history.Call { return o.attempt(ctx, c) })
}

// send repeats c until it is answered or the timeout has passed. It gives c a key if it has none.
func (o *Office) send(c history.Call, timeout time.Duration) history.Call {
	if c.Key == "" {
		c.Key = fmt.Sprint("request-", o.keys.Add(1))
	}
	c.Start = time.Since(o.began)
	for {
		ctx, cancel := context.WithTimeout(o.ctx, 5*time.Second)
		c = o.attempt(ctx, c)
		cancel()
		if c.End = time.Since(o.began); c.Answered() || c.End-c.Start >= timeout || o.ctx.Err() != nil {
			return c
		}
		<-time.After(500 * time.Millisecond)
	}
}

// Do sends c, records it in the story, and returns it with its result. To repeat a request with
// the same key, pass the result to Do again.
func (o *Office) Do(c history.Call) history.Call {
	again := c.Key != ""
	if c = o.send(c, time.Minute); again {
		o.Note("", "again, with the same key, %v", c)
	} else {
		o.Note("", "%v", c)
	}
	return c
}

func (o *Office) order(method history.Method, customer string, seat int32, card string) history.Call {
	return history.Call{Method: method, Identity: o.show, Request: &theater.Order{Customer: customer, Seat: seat, Card: card}}
}

func deposit(customer string, cents int64) history.Call {
	return history.Call{Method: history.Deposit, Identity: customer, Request: &theater.Money{Cents: cents}}
}

func read(method history.Method, identity string) history.Call {
	return history.Call{Method: method, Identity: identity, Request: new(emptypb.Empty)}
}

// Book books a seat.
func (o *Office) Book(customer string, seat int32) history.Call {
	return o.Do(o.order(history.Book, customer, seat, ""))
}

// Buy buys a seat.
func (o *Office) Buy(customer string, seat int32, card string) history.Call {
	return o.Do(o.order(history.Buy, customer, seat, card))
}

// Decline tries to buy a held seat with a card that is declined, and gives the purchase time to finish. The reply
// may be a seat or an error, but if it is an error and the seat is still held, Decline ends the test. The
// report takes its misconception and its section from f.
func (o *Office) Decline(customer string, seat int32, f story.Failure) history.Call {
	c := o.Buy(customer, seat, payments.Declined)
	o.Wait(5 * time.Second)
	if held := fmt.Sprint(seat, " HELD ", customer); c.Err != nil && slices.Contains(strings.Split(o.Seats(), ", "), held) {
		f.Happened, f.Lesson = "Buy returned an error for a declined card, and the seat is still held.", RollbackLesson
		f.Got, f.Want = held, fmt.Sprintf("seat %d is free", seat)
		o.Fatal(f)
	}
	return c
}

// RollbackLesson explains a seat that is still held after Buy has returned an error for a declined card.
const RollbackLesson = "A decline must free the seat. If your Buy does free it, return the free seat instead of an error, " +
	"because the library undoes the changes of a method that returns an error."

// Click starts to buy a seat, and returns 20 ms later whether or not there is a reply. A design may
// reply before or after the payment, so this is how a test acts while a payment is in progress.
// The request is not retried.
func (o *Office) Click(customer string, seat int32, card string) {
	o.ClickTogether(Purchase{Show: o.show, Customer: customer, Seat: seat, Card: card})
}

// A Purchase is a customer's order for a seat at a show.
type Purchase struct {
	Show, Customer string
	Seat           int32
	Card           string
}

// ClickTogether is like [Office.Click], but starts all of the purchases at the same instant.
func (o *Office) ClickTogether(purchases ...Purchase) {
	for _, p := range purchases {
		o.clicks.Go(func() { o.Note("", "%v", o.send(o.At(p.Show).order(history.Buy, p.Customer, p.Seat, p.Card), 0)) })
		testkit.Advance(0) // so that they start in order
	}
	testkit.Advance(20 * time.Millisecond)
}

// Deposit adds credit to a wallet.
func (o *Office) Deposit(customer string, cents int64) history.Call {
	o.NeedWallet()
	return o.Do(deposit(customer, cents))
}

// OK ends the test if one of the calls has failed.
func (o *Office) OK(calls ...history.Call) {
	for _, c := range calls {
		if c.Err != nil {
			o.Need(c.Err, story.Failure{Happened: "A valid request failed: " + c.String() + ".", Lesson: errorLesson})
		}
	}
}

const errorLesson = "The error above comes from your grain or from the cluster."

// Rejected ends the test with f unless c failed with the given code. If c failed with another
// code, the report is about the code instead.
func (o *Office) Rejected(c history.Call, want codes.Code, f story.Failure) {
	if status.Code(c.Err) == want {
		return
	}
	if f.Got, f.Want = c.Answer(), want; c.Err != nil {
		f = story.Failure{Happened: "A request failed as it should, but with the wrong code.", Got: c.Err, Want: want, Read: f.Read,
			Lesson: "Callers decide by the code whether to retry. Return status.Error with the code from the contract."}
	}
	o.Fatal(f)
}

// SeatMap returns the seat map.
func (o *Office) SeatMap() *theater.SeatMap {
	c := o.send(read(history.Seats, o.show), time.Minute)
	o.OK(c)
	return c.SeatMap()
}

// Seats returns the seat map, in the format of [history.Describe].
func (o *Office) Seats() string { return history.Describe(o.SeatMap()) }

// Expect ends the test with f unless the seat map is as described.
func (o *Office) Expect(want string, f story.Failure) {
	if f.Got, f.Want = o.Seats(), want; f.Got != f.Want {
		o.Fatal(f)
	}
}

// Balance returns the customer's credit, or 0 if the box office has no wallets yet.
func (o *Office) Balance(customer string) int64 {
	if !o.Hosts(theater.WalletGrainKind) {
		return 0
	}
	c := o.send(read(history.Balance, customer), time.Minute)
	o.OK(c)
	return c.Cents()
}

// An Outcome is a show's seat map and one customer's money.
type Outcome struct {
	Seats        string
	Card, Credit int64 // the total charged to the card, and the wallet's balance
}

func (u Outcome) String() string {
	return fmt.Sprintf("%s; %s charged to the card; %s in the wallet", u.Seats, crowd.Dollars(u.Card), crowd.Dollars(u.Credit))
}

// ExpectOutcome waits until the customer's outcome is as wanted, and checks that it then stays so.
// Otherwise it ends the test with the failure that explain returns for the actual outcome.
func (o *Office) ExpectOutcome(customer string, want Outcome, explain func(got Outcome) story.Failure) {
	var got Outcome
	reached := func() bool {
		got = Outcome{o.Seats(), o.Payments.Charged()[customer], o.Balance(customer)}
		return got == want
	}
	if Await(reached) {
		if testkit.Advance(4 * time.Second); reached() { // longer than a slow card takes
			return
		}
	}
	f := explain(got)
	f.Got, f.Want = got, want
	lostSeat := strings.Count(got.Seats, " "+customer) < strings.Count(want.Seats, " SOLD "+customer)
	if a, ok := o.Payments.abandoned(customer); ok && lostSeat && f.Misconception == "" {
		f.Happened += " The last attempt to charge " + describe(a.Charge) + " got no answer, and a seat was freed."
		f.Lesson = "An unknown outcome was treated as a decline. Only ErrDeclined means that no money was taken."
		f.Read = "charging-the-card"
	}
	o.notePosts(f)
	o.fail(customer, f)
}
