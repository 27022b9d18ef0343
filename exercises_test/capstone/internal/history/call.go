// Package history checks a record of calls to a box office against the capstone's invariants.
//
// It assumes only that a call takes effect at most once, at some moment between its start and its
// end, and that a call without an answer may take effect at any later time. It therefore accepts
// every design, however its concurrent calls are ordered.
package history

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
)

// A Method is a method of the API, with its kind.
type Method string

// The unary methods of theater.proto.
const (
	Book    Method = "boxoffice.Show/Book"
	Buy     Method = "boxoffice.Show/Buy"
	Seats   Method = "boxoffice.Show/Seats"
	Deposit Method = "boxoffice.Wallet/Deposit"
	Balance Method = "boxoffice.Wallet/Balance"
)

// never is a time after every other.
const never = time.Duration(math.MaxInt64 / 2)

// A Call is one request, including its retries.
type Call struct {
	Method     Method
	Identity   string // the show, or the owner of the wallet
	Key        string // the idempotency key
	Request    proto.Message
	Reply      proto.Message // nil unless Err is
	Err        error
	Start, End time.Duration
}

// Answered reports whether the caller learned the outcome.
func (c Call) Answered() bool {
	return slices.Contains([]codes.Code{codes.OK, codes.InvalidArgument, codes.FailedPrecondition, codes.Unimplemented}, status.Code(c.Err))
}

// Seat returns the reply of Book or Buy, or nil.
func (c Call) Seat() *theater.Seat { return as[*theater.Seat](c.Reply) }

// SeatMap returns the reply of Seats, or nil.
func (c Call) SeatMap() *theater.SeatMap { return as[*theater.SeatMap](c.Reply) }

// Cents returns the balance in the reply of Deposit or Balance, or 0.
func (c Call) Cents() int64 { return as[*theater.Money](c.Reply).GetCents() }

func (c Call) order() *theater.Order { return as[*theater.Order](c.Request) }
func (c Call) amount() int64         { return as[*theater.Money](c.Request).GetCents() }
func (c Call) rejected() bool        { return c.Err != nil && c.Answered() }
func (c Call) badCard() bool         { return c.order().GetCard() == payments.Declined }

// customer returns the customer who made the call, or "" if it reads a seat map.
func (c Call) customer() string {
	if c.Method == Deposit || c.Method == Balance {
		return c.Identity
	}
	return c.order().GetCustomer()
}

func as[M proto.Message](m proto.Message) M {
	typed, _ := m.(M)
	return typed
}

// by returns the latest time at which c can have taken effect.
func (c Call) by() time.Duration {
	if !c.Answered() {
		return never
	}
	return c.End
}

// String describes the call and its result, as in "ann books seat 7 at hamlet: 7 HELD ann".
func (c Call) String() string { return c.question() + ": " + c.Answer() }

func (c Call) question() string {
	order := c.order()
	customer, seat := cmp.Or(order.GetCustomer(), "a customer without a name"), fmt.Sprint("seat ", order.GetSeat())
	switch c.Method {
	case Book:
		if order.GetSeat() == 0 {
			seat = "any seat"
		}
		return fmt.Sprintf("%s books %s at %s", customer, seat, c.Identity)
	case Buy:
		return fmt.Sprintf("%s buys %s at %s with card %q", customer, seat, c.Identity, order.GetCard())
	case Deposit:
		return fmt.Sprintf("%s deposits %s", c.Identity, crowd.Dollars(c.amount()))
	case Balance:
		return "the wallet of " + c.Identity
	default:
		return "the seat map of " + c.Identity
	}
}

// Answer describes the reply, or names the code of the error.
func (c Call) Answer() string {
	switch {
	case !c.Answered():
		return "no answer (" + status.Code(c.Err).String() + ")"
	case c.Err != nil:
		return status.Code(c.Err).String()
	case c.Method == Seats:
		return Describe(c.SeatMap())
	case c.Method == Book, c.Method == Buy:
		return describeSeat(c.Seat())
	}
	return "balance " + crowd.Dollars(c.Cents())
}

// Empty describes a seat map in which no seat is taken.
const Empty = "every seat is free"

// Describe formats a seat map, as in "7 HELD ann, 8 SOLD bob".
func Describe(m *theater.SeatMap) string {
	var taken []string
	byNumber := func(a, b *theater.Seat) int { return cmp.Compare(a.GetNumber(), b.GetNumber()) }
	for _, s := range slices.SortedFunc(slices.Values(m.GetTaken()), byNumber) {
		if s.GetStatus() != theater.Status_FREE {
			taken = append(taken, describeSeat(s))
		}
	}
	return cmp.Or(strings.Join(taken, ", "), Empty)
}

func describeSeat(s *theater.Seat) string {
	return strings.TrimSpace(fmt.Sprint(s.GetNumber(), " ", s.GetStatus(), " ", s.GetCustomer()))
}
