package boxoffice

import (
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// show implements [theater.ShowGrain].
type show struct {
	env      theater.Env
	audience audience
}

// house is the state of a show.
type house struct {
	Seats map[int32]seat // the seats that are not free
	Holds int            // the number of holds so far
}

type seat struct {
	Status   theater.Status
	Customer string
	Hold     int // identifies the hold, because a seat can be held many times
}

// expire ends a hold, unless the customer has started to pay.
type expire struct {
	Seat int32
	Hold int
}

// settle reports the outcome of a payment.
type settle struct {
	Seat int32
	Paid bool
}

// Book holds a free seat for the customer.
func (s *show) Book(ctx grain.Context, order *theater.Order) (*theater.Seat, error) {
	h, number := state.Of[house](ctx), order.GetSeat()
	if order.GetCustomer() == "" || number < 0 || number > theater.House {
		return nil, status.Errorf(codes.InvalidArgument, "an order needs a customer, and a seat from 0 to %d", theater.House)
	}
	if number == 0 {
		number = h.firstFree()
	}
	switch {
	case number == 0:
		return nil, status.Error(codes.FailedPrecondition, "the show is sold out")
	case h.Seats[number].Status != theater.Status_FREE:
		return nil, status.Errorf(codes.FailedPrecondition, "seat %d is taken", number)
	}
	h.Holds++
	state.Post(ctx, ctx.Identity(), &expire{Seat: number, Hold: h.Holds}, state.After(s.env.HoldFor))
	return s.put(ctx, number, seat{Status: theater.Status_HELD, Customer: order.GetCustomer(), Hold: h.Holds}), nil
}

// Buy pays for a seat that the customer holds.
func (s *show) Buy(ctx grain.Context, order *theater.Order) (*theater.Seat, error) {
	number := order.GetSeat()
	held := state.Of[house](ctx).Seats[number]
	switch {
	case held.Status == theater.Status_FREE || held.Customer != order.GetCustomer():
		return nil, status.Errorf(codes.FailedPrecondition, "seat %d is not held for this customer; book it first", number)
	case held.Status != theater.Status_HELD:
		return held.describe(number), nil // the customer has already bought it
	}
	// The new status and the request for payment are saved in one transaction.
	wallet := cluster.Identity{Kind: "boxoffice.Wallet", Identity: held.Customer}
	state.Post(ctx, wallet, &pay{Show: ctx.Identity(), Seat: number, Card: order.GetCard()})
	held.Status = theater.Status_PAYING
	return s.put(ctx, number, held), nil
}

// Seats returns the seats that are not free.
func (s *show) Seats(ctx grain.Context, _ *emptypb.Empty) (*theater.SeatMap, error) {
	return state.Of[house](ctx).seatMap(), nil
}

// OnMessage handles the messages that are not method calls.
func (s *show) OnMessage(ctx grain.Context) {
	switch m := ctx.Message().(type) {
	case *expire:
		if held := state.Of[house](ctx).Seats[m.Seat]; held.Status == theater.Status_HELD && held.Hold == m.Hold {
			s.put(ctx, m.Seat, seat{})
		}
	case *settle:
		var outcome seat
		if m.Paid {
			outcome = seat{Status: theater.Status_SOLD, Customer: state.Of[house](ctx).Seats[m.Seat].Customer}
		}
		s.put(ctx, m.Seat, outcome)
	case publish:
		s.audience.publish(state.Of[house](ctx).seatMap())
	}
}

// put changes a seat and returns its description. The zero value frees the seat.
func (s *show) put(ctx grain.Context, number int32, to seat) *theater.Seat {
	h := state.Of[house](ctx)
	if h.Seats == nil {
		h.Seats = map[int32]seat{}
	}
	h.Seats[number] = to
	if to.Status == theater.Status_FREE {
		delete(h.Seats, number)
	}
	s.audience.notify(ctx)
	return to.describe(number)
}

// firstFree returns the free seat with the lowest number, or 0 if there is none.
func (h *house) firstFree() int32 {
	for number := int32(1); number <= theater.House; number++ {
		if _, taken := h.Seats[number]; !taken {
			return number
		}
	}
	return 0
}

func (h *house) seatMap() *theater.SeatMap {
	m := new(theater.SeatMap)
	for number, s := range h.Seats {
		m.Taken = append(m.Taken, s.describe(number))
	}
	return m
}

func (s seat) describe(number int32) *theater.Seat {
	return &theater.Seat{Number: number, Status: s.Status, Customer: s.Customer}
}
