package boxoffice

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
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

// An event gives a seat its new status.
type event struct {
	Seat           int32
	Status         theater.Status
	Customer, Card string
}

type house struct {
	Latest map[int32]event
	Sales  map[int32]int // attempts to sell each seat
}

func (h *house) apply(e *event) {
	if h.Latest == nil {
		h.Latest, h.Sales = map[int32]event{}, map[int32]int{}
	}
	if h.Latest[e.Seat] = *e; e.Status == theater.Status_PAYING {
		h.Sales[e.Seat]++
	}
}

type show struct {
	holdFor  time.Duration
	watchers []*grain.Stream[*theater.SeatMap]
}

// raise records e and replaces the seat's only reminder, so no reminder is ever stale.
func (s *show) raise(ctx grain.Context, e event) *theater.Seat {
	state.Raise(ctx, &e)
	switch name := fmt.Sprint(e.Seat); e.Status {
	case theater.Status_HELD:
		state.Remind(ctx, state.Reminder{Name: name, At: time.Now().Add(s.holdFor)})
	case theater.Status_PAYING:
		state.Remind(ctx, state.Reminder{Name: name, At: time.Now()})
	default:
		state.Forget(ctx, name)
	}
	return &theater.Seat{Number: e.Seat, Status: e.Status, Customer: e.Customer}
}

func (s *show) Book(ctx grain.Context, o *theater.Order) (*theater.Seat, error) {
	if o.Customer == "" || o.Seat < 0 || o.Seat > theater.House {
		return nil, status.Error(codes.InvalidArgument, "invalid order")
	}
	for n := max(o.Seat, 1); n <= cmp.Or(o.Seat, theater.House); n++ {
		if state.Of[house](ctx).Latest[n].Status == theater.Status_FREE {
			return s.raise(ctx, event{Seat: n, Status: theater.Status_HELD, Customer: o.Customer}), nil
		}
	}
	return nil, status.Error(codes.FailedPrecondition, "no such free seat")
}

func (s *show) Buy(ctx grain.Context, o *theater.Order) (*theater.Seat, error) {
	switch e := state.Of[house](ctx).Latest[o.Seat]; {
	case e.Status == theater.Status_FREE || e.Customer != o.Customer:
		return nil, status.Error(codes.FailedPrecondition, "book the seat first")
	case e.Status != theater.Status_HELD:
		return &theater.Seat{Number: e.Seat, Status: e.Status, Customer: e.Customer}, nil
	}
	return s.raise(ctx, event{o.Seat, theater.Status_PAYING, o.Customer, o.Card}), nil
}

func (s *show) Seats(ctx grain.Context, _ *emptypb.Empty) (*theater.SeatMap, error) {
	m := new(theater.SeatMap)
	for _, e := range state.Of[house](ctx).Latest {
		if e.Status != theater.Status_FREE {
			m.Taken = append(m.Taken, &theater.Seat{Number: e.Seat, Status: e.Status, Customer: e.Customer})
		}
	}
	return m, nil
}

type tick struct{}

func (s *show) Watch(ctx grain.Context, _ *emptypb.Empty, stream *grain.Stream[*theater.SeatMap]) error {
	if s.watchers = append(s.watchers, stream); len(s.watchers) == 1 {
		ctx.Send(ctx.Self(), tick{})
	}
	return nil
}

func (s *show) OnMessage(ctx grain.Context) {
	switch m := ctx.Message().(type) {
	case tick:
		seats, _ := s.Seats(ctx, nil)
		s.watchers = slices.DeleteFunc(s.watchers, func(w *grain.Stream[*theater.SeatMap]) bool { return w.Send(seats) != nil })
		if len(s.watchers) > 0 {
			ctx.System().Scheduler().SendOnce(300*time.Millisecond, ctx.Self(), tick{})
		}
	case *state.Reminder:
		n, _ := strconv.Atoi(m.Name)
		switch e := state.Of[house](ctx).Latest[int32(n)]; e.Status {
		case theater.Status_HELD:
			s.raise(ctx, event{Seat: e.Seat})
		case theater.Status_PAYING:
			s.collect(ctx, e)
		}
	}
}

// collect asks a cashier for the money, without blocking the show.
func (s *show) collect(ctx grain.Context, e event) {
	sale, node := state.Of[house](ctx).Sales[e.Seat], ctx.Cluster()
	id := cluster.Identity{Kind: "cashier", Identity: fmt.Sprint(ctx.Identity().Identity, ":", e.Seat, ":", sale)}
	actor.Reenter(ctx.Context, func(ctx context.Context) (bool, error) { return cluster.Request[bool](ctx, node, id, &e) }, func(paid bool, err error) {
		switch h := state.Of[house](ctx); {
		case err != nil:
			ctx.Respond(err) // the reminder is retried
		case h.Sales[e.Seat] != sale || h.Latest[e.Seat].Status != theater.Status_PAYING:
		case paid:
			s.raise(ctx, event{Seat: e.Seat, Status: theater.Status_SOLD, Customer: e.Customer})
		default:
			s.raise(ctx, event{Seat: e.Seat})
		}
	})
}
