package boxoffice

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

type house struct{ Seats map[int32]seat }

type seat struct {
	Status         theater.Status
	Customer, Card string
	Booked         int64 // in milliseconds; identifies the hold
}

// check asks a show to act if a seat is still in the given status.
type check struct {
	Seat   int32
	Status theater.Status
	Booked int64
}

type tick struct{}

type show struct {
	holdFor  time.Duration
	watchers []*grain.Stream[*theater.SeatMap]
	pending  bool
}

func (s *show) put(ctx grain.Context, n int32, to seat) *theater.Seat {
	h := state.Of[house](ctx)
	if h.Seats == nil {
		h.Seats = map[int32]seat{}
	}
	if h.Seats[n] = to; to.Status == theater.Status_FREE {
		delete(h.Seats, n)
	}
	s.notify(ctx)
	return to.describe(n)
}

func (t seat) describe(n int32) *theater.Seat {
	return &theater.Seat{Number: n, Status: t.Status, Customer: t.Customer}
}

func (s *show) Book(ctx grain.Context, o *theater.Order) (*theater.Seat, error) {
	if o.GetCustomer() == "" || o.GetSeat() < 0 || o.GetSeat() > theater.House {
		return nil, status.Error(codes.InvalidArgument, "invalid order")
	}
	for n := max(o.GetSeat(), 1); n <= cmp.Or(o.GetSeat(), theater.House); n++ {
		if state.Of[house](ctx).Seats[n].Status == theater.Status_FREE {
			t := seat{Status: theater.Status_HELD, Customer: o.GetCustomer(), Booked: time.Now().UnixMilli()}
			state.Post(ctx, ctx.Identity(), &check{n, t.Status, t.Booked}, state.After(s.holdFor))
			return s.put(ctx, n, t), nil
		}
	}
	return nil, status.Error(codes.FailedPrecondition, "no such free seat")
}

func (s *show) Buy(ctx grain.Context, o *theater.Order) (*theater.Seat, error) {
	n := o.GetSeat()
	t := state.Of[house](ctx).Seats[n]
	switch {
	case t.Status == theater.Status_FREE || t.Customer != o.GetCustomer():
		return nil, status.Error(codes.FailedPrecondition, "book the seat first")
	case t.Status != theater.Status_HELD:
		return t.describe(n), nil
	}
	t.Status, t.Card = theater.Status_PAYING, o.GetCard()
	s.put(ctx, n, t)
	state.Post(ctx, ctx.Identity(), &check{n, t.Status, t.Booked}, state.After(time.Minute))
	if err := state.Save(ctx); err != nil {
		return nil, err
	}
	s.pay(ctx, n, t, func(now seat) { ctx.Respond(now.describe(n)) })
	return nil, grain.ErrLater
}

// pay makes one attempt to pay for t, and then calls done with the seat's state.
func (s *show) pay(ctx grain.Context, n int32, t seat, done func(now seat)) {
	node, wallet := ctx.Cluster(), theater.WalletGrainID(t.Customer)
	request := &collect{ID: fmt.Sprint(ctx.Identity().Identity, "/", n, "/", t.Booked), Card: t.Card}
	actor.Reenter(ctx.Context, func(context.Context) (bool, error) {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second) // the customer may stop waiting
		defer cancel()
		return cluster.Request[bool](ctx, node, wallet, request)
	}, func(paid bool, err error) {
		switch {
		case err != nil, state.Of[house](ctx).Seats[n] != t:
		case paid:
			s.put(ctx, n, seat{Status: theater.Status_SOLD, Customer: t.Customer})
		default:
			s.put(ctx, n, seat{})
		}
		done(state.Of[house](ctx).Seats[n])
	})
}

func (s *show) Seats(ctx grain.Context, _ *emptypb.Empty) (*theater.SeatMap, error) {
	m := new(theater.SeatMap)
	for n, t := range state.Of[house](ctx).Seats {
		m.Taken = append(m.Taken, t.describe(n))
	}
	return m, nil
}

func (s *show) Watch(ctx grain.Context, _ *emptypb.Empty, stream *grain.Stream[*theater.SeatMap]) error {
	s.watchers = append(s.watchers, stream)
	s.notify(ctx)
	return nil
}

func (s *show) notify(ctx grain.Context) {
	if len(s.watchers) > 0 && !s.pending {
		s.pending = true
		ctx.System().Scheduler().SendOnce(50*time.Millisecond, ctx.Self(), tick{})
	}
}

func (s *show) OnMessage(ctx grain.Context) {
	switch m := ctx.Message().(type) {
	case tick:
		seats, _ := s.Seats(ctx, nil)
		s.pending = false
		s.watchers = slices.DeleteFunc(s.watchers, func(w *grain.Stream[*theater.SeatMap]) bool { return w.Send(seats) != nil })
	case *check:
		switch t := state.Of[house](ctx).Seats[m.Seat]; {
		case t.Status != m.Status || t.Booked != m.Booked:
		case t.Status == theater.Status_HELD:
			s.put(ctx, m.Seat, seat{})
		default:
			s.pay(ctx, m.Seat, t, func(now seat) {
				if now == t {
					state.Post(ctx, ctx.Identity(), m, state.After(time.Minute))
				}
			})
		}
	}
}
