package boxoffice

import (
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// show implements [theater.ShowGrain].
type show struct {
	env theater.Env
}

// house is the state of a show.
type house struct {
	Seats map[int32]seat // the seats that are not free
	Holds int64          // the number of holds so far
}

type seat struct {
	Status   theater.Status
	Customer string
	Hold     int64 // identifies the hold, because a seat can be held many times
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
	hold := &theater.Hold{Seat: number, Id: h.Holds}
	if err := theater.ShowStepsGrainSelf(ctx).PostExpire(ctx, hold, state.After(s.env.HoldFor)); err != nil {
		return nil, err
	}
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
	err := s.env.Payments.Charge(ctx, payments.Charge{Customer: held.Customer, Card: order.GetCard(), Cents: theater.Price})
	switch {
	case errors.Is(err, payments.ErrDeclined):
		s.put(ctx, number, seat{})
		if err := state.Save(ctx); err != nil { // otherwise the error below would undo that change
			return nil, err
		}
		return nil, status.Errorf(codes.FailedPrecondition, "the payment failed: %v", err)
	case err != nil:
		return nil, status.Errorf(codes.FailedPrecondition, "the provider did not answer: %v", err)
	}
	held.Status = theater.Status_SOLD
	return s.put(ctx, number, held), nil
}

// Seats returns the seats that are not free.
func (s *show) Seats(ctx grain.Context, _ *emptypb.Empty) (*theater.SeatMap, error) {
	return state.Of[house](ctx).seatMap(), nil
}

// Expire ends a hold, unless the customer has started to pay.
func (s *show) Expire(ctx grain.Context, hold *theater.Hold) (*emptypb.Empty, error) {
	if held := state.Of[house](ctx).Seats[hold.GetSeat()]; held.Status == theater.Status_HELD && held.Hold == hold.GetId() {
		s.put(ctx, hold.GetSeat(), seat{})
	}
	return &emptypb.Empty{}, nil
}

// Settle is not needed before the Payments stage.
func (s *show) Settle(grain.Context, *theater.Outcome) (*emptypb.Empty, error) {
	return nil, status.Error(codes.Unimplemented, "Settle is not implemented yet")
}

// Publish is not needed before the Live stage.
func (s *show) Publish(grain.Context, *theater.Tick) (*emptypb.Empty, error) {
	return nil, status.Error(codes.Unimplemented, "Publish is not implemented yet")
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
