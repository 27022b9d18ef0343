package history_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/history"
)

const free, held, paying, sold = theater.Status_FREE, theater.Status_HELD, theater.Status_PAYING, theater.Status_SOLD

// order is a call about seat 7 that starts at the given second and takes half a second.
func order(method history.Method, at time.Duration, customer, card string, reply theater.Status, code codes.Code) history.Call {
	c := history.Call{Method: method, Identity: "hamlet", Key: fmt.Sprint(method, at, customer), Err: status.Error(code, ""),
		Request: &theater.Order{Customer: customer, Seat: 7, Card: card}, Start: at * time.Second, End: at*time.Second + time.Second/2}
	if code == codes.OK {
		c.Reply = &theater.Seat{Number: 7, Status: reply, Customer: customer}
	}
	return c
}

func book(at time.Duration, customer string) history.Call {
	return order(history.Book, at, customer, "", held, codes.OK)
}

func buy(at time.Duration, customer, card string) history.Call {
	return order(history.Buy, at, customer, card, paying, codes.OK)
}

func see(at time.Duration, s theater.Status, customer string) history.Call {
	c := order(history.Seats, at, customer, "", s, codes.OK)
	c.Request, c.Reply = nil, &theater.SeatMap{Taken: []*theater.Seat{c.Seat()}}
	return c
}

func TestHistory(t *testing.T) {
	type calls = []history.Call
	repeat := order(history.Book, 1, "ann", "", free, codes.FailedPrecondition)
	repeat.Key = book(0, "ann").Key
	anySeat := book(14, "bob")
	anySeat.Request, anySeat.Reply = &theater.Order{Customer: "bob"}, &theater.Seat{Number: 8, Status: held, Customer: "bob"}
	for _, c := range []struct {
		name    string
		calls   calls
		charged int64
		want    string
	}{
		{"a sale", calls{book(0, "ann"), buy(1, "ann", "4242"), see(20, sold, "ann")}, theater.Price, ""},
		{"an expiry", calls{book(0, "ann"), see(11, held, "ann"), book(12, "bob"), see(30, free, "")}, 0, ""},
		{"a second click on a declined purchase",
			calls{book(0, "ann"), buy(1, "ann", payments.Declined), buy(2, "ann", "4242"), see(3, free, "")}, 0, ""},
		{"a purchase without an answer",
			calls{book(0, "ann"), order(history.Buy, 1, "ann", "4242", free, codes.Unknown), see(60, sold, "ann")}, theater.Price, ""},
		{"an error", calls{order(history.Book, 0, "ann", "", free, codes.Internal)}, 0, history.Answers},
		{"a forgotten key", calls{book(0, "ann"), repeat}, 0, history.Repeats},
		{"a stolen hold", calls{book(0, "ann"), book(5, "bob")}, 0, history.HoldLasts},
		{"a late expiry", calls{book(0, "ann"), see(14, held, "ann")}, 0, history.Expires},
		{"a hold that returns", calls{book(0, "ann"), see(11, free, ""), see(14, held, "ann")}, 0, history.Justified},
		{"a skipped seat", calls{book(0, "ann"), see(11, free, ""), anySeat}, 0, history.Lowest},
		{"a purchase after the expiry", calls{book(0, "ann"), buy(14, "ann", "4242")}, 0, history.Justified},
		{"a lost purchase", calls{book(0, "ann"), buy(1, "ann", "4242"), see(20, free, "")}, 0, history.Completes},
		{"a lost sale", calls{book(0, "ann"), buy(1, "ann", "4242"), see(2, sold, "ann"), see(3, paying, "ann")}, 0, history.StaysSold},
		{"a stuck purchase", calls{book(0, "ann"), buy(1, "ann", "4242"), see(20, paying, "ann")}, 0, history.Finishes},
		{"a debt", calls{{Method: history.Balance, Identity: "ann", Reply: &theater.Money{Cents: -1}}}, 0, history.NoDebt},
		{"a double charge", calls{book(0, "ann"), buy(1, "ann", "4242"), see(2, sold, "ann")}, 2 * theater.Price, history.BooksAddUp},
	} {
		h := history.History{Calls: c.calls, HoldFor: 10 * time.Second, Late: 2 * time.Second}
		v := h.Check()
		if v == nil {
			v = h.Audit(map[string]int64{"ann": c.charged})
		}
		if got := cmp.Or(v, new(history.Violation)); got.Invariant != c.want {
			t.Errorf("%s: the violation is %+v, want %q", c.name, *got, c.want)
		}
	}
}

func TestHistory_ShowsTheEvidence(t *testing.T) {
	decline := buy(2, "ann", payments.Declined)
	decline.Request, decline.Reply = &theater.Order{Customer: "ann", Seat: 8, Card: payments.Declined}, nil
	decline.Err = status.Error(codes.Unknown, "")
	other := book(1, "ann")
	other.Request, other.Reply = &theater.Order{Customer: "ann", Seat: 8}, &theater.Seat{Number: 8, Status: held, Customer: "ann"}
	for want, calls := range map[string][]history.Call{
		"for 10s. After 13.5s, the hold was 3.5s overdue": {book(0, "ann"), see(14, held, "ann")},
		`ann buys seat 8 at hamlet with card "declined"`:  {book(0, "ann"), other, decline, see(3, free, "")},
	} {
		v := history.History{Calls: calls, HoldFor: 10 * time.Second, Late: 2 * time.Second}.Check()
		if v == nil || v.Customer != "ann" || !strings.Contains(fmt.Sprint(*v), want) {
			t.Errorf("the violation is %+v, want one about ann with %q", v, want)
		}
	}
}
