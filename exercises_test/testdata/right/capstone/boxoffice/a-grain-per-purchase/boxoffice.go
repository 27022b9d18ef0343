// Package boxoffice solves the capstone with an actor for each purchase, which coordinates the saga.
// A declined purchase frees its seat and refunds its credit concurrently.
package boxoffice

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

func Kinds(env theater.Env) []cluster.Kind {
	return []cluster.Kind{
		theater.NewShowKind(func() theater.ShowGrain { return &show{env: env} },
			state.Keep(env.Store, state.Type[hall]{}), state.Deduplicate(24*time.Hour), state.BatchCommits()),
		theater.NewWalletKind(func() theater.WalletGrain { return &wallet{env: env} },
			state.Keep(env.Store, state.Type[purse]{}), state.Deduplicate(24*time.Hour)),
		cluster.NewKind("purchase", actor.PropsFromFunc(func(ctx actor.Context) { purchase(ctx, env) }), state.Keep(env.Store, state.Type[pay]{})),
		state.Reminders(env.Store),
	}
}

func Messages() []any {
	return []any{&expire{}, &pay{}, &reserve{}, &reserved{}, &refund{}, &outcome{}}
}

type seat struct {
	Status   theater.Status
	Customer string
	Hold     int
}

type hall struct {
	Seats map[int32]*seat
	Holds int
}

type expire struct {
	Seat int32
	Hold int
}

type show struct {
	env      theater.Env
	watchers []*grain.Stream[*theater.SeatMap]
}

type tick struct{}

// Watch starts to send the seat map twice a second, whether or not it has changed.
func (s *show) Watch(ctx grain.Context, _ *emptypb.Empty, stream *grain.Stream[*theater.SeatMap]) error {
	if s.watchers = append(s.watchers, stream); len(s.watchers) == 1 {
		ctx.Send(ctx.Self(), tick{})
	}
	return nil
}

func (s *show) hall(ctx grain.Context) *hall {
	h := state.Of[hall](ctx)
	if h.Seats == nil {
		h.Seats = map[int32]*seat{}
	}
	return h
}

func (t *seat) proto(n int32) *theater.Seat {
	return &theater.Seat{Number: n, Status: t.Status, Customer: t.Customer}
}

func (s *show) Book(ctx grain.Context, order *theater.Order) (*theater.Seat, error) {
	if order.Customer == "" || order.Seat < 0 || order.Seat > theater.House {
		return nil, status.Error(codes.InvalidArgument, "bad order")
	}
	h, n := s.hall(ctx), order.Seat
	if n == 0 {
		for n = 1; n < theater.House && h.Seats[n] != nil; n++ {
		}
	}
	if h.Seats[n] != nil {
		return nil, status.Error(codes.FailedPrecondition, "taken")
	}
	h.Holds++
	h.Seats[n] = &seat{Status: theater.Status_HELD, Customer: order.Customer, Hold: h.Holds}
	state.Post(ctx, ctx.Identity(), &expire{n, h.Holds}, state.After(s.env.HoldFor))
	return h.Seats[n].proto(n), nil
}

func (s *show) Buy(ctx grain.Context, order *theater.Order) (*theater.Seat, error) {
	h, n := s.hall(ctx), order.Seat
	t := h.Seats[n]
	if t == nil || t.Customer != order.Customer {
		return nil, status.Error(codes.FailedPrecondition, "not your seat")
	}
	if t.Status != theater.Status_HELD {
		return t.proto(n), nil
	}
	t.Status = theater.Status_PAYING
	state.Post(ctx, cluster.Identity{Kind: "purchase", Identity: fmt.Sprint(ctx.Identity().Identity, "-", t.Hold)}, &pay{Customer: order.Customer, Show: ctx.Identity(), Seat: n, Card: order.Card})
	return t.proto(n), nil
}

func (s *show) OnMessage(ctx grain.Context) {
	switch m := ctx.Message().(type) {
	case tick:
		seats, _ := s.Seats(ctx, nil)
		s.watchers = slices.DeleteFunc(s.watchers, func(w *grain.Stream[*theater.SeatMap]) bool { return w.Send(seats) != nil })
		if len(s.watchers) > 0 {
			ctx.System().Scheduler().SendOnce(500*time.Millisecond, ctx.Self(), tick{})
		}
	case *outcome:
		h := s.hall(ctx)
		if m.Paid {
			h.Seats[m.Seat].Status = theater.Status_SOLD
		} else {
			delete(h.Seats, m.Seat)
		}
	case *expire:
		h := s.hall(ctx)
		if t := h.Seats[m.Seat]; t != nil && t.Status == theater.Status_HELD && t.Hold == m.Hold {
			delete(h.Seats, m.Seat)
		}
	}
}

func (s *show) Seats(ctx grain.Context, _ *emptypb.Empty) (*theater.SeatMap, error) {
	m := &theater.SeatMap{}
	for n, t := range s.hall(ctx).Seats {
		m.Taken = append(m.Taken, t.proto(n))
	}
	return m, nil
}

type purse struct{ Cents int64 }

type pay struct {
	Show     cluster.Identity
	Seat     int32
	Card     string
	Customer string
}

type outcome struct {
	Seat int32
	Paid bool
}

type wallet struct{ env theater.Env }

func (w *wallet) Deposit(ctx grain.Context, m *theater.Money) (*theater.Money, error) {
	if m.Cents < 1 || m.Cents > theater.MaxDeposit {
		return nil, status.Error(codes.InvalidArgument, "bad amount")
	}
	p := state.Of[purse](ctx)
	p.Cents += m.Cents
	return &theater.Money{Cents: p.Cents}, nil
}

func (w *wallet) Balance(ctx grain.Context, _ *emptypb.Empty) (*theater.Money, error) {
	return &theater.Money{Cents: state.Of[purse](ctx).Cents}, nil
}

type reserve struct{ For cluster.Identity }
type reserved struct{ Cents int64 }
type refund struct{ Cents int64 }

func (w *wallet) OnMessage(ctx grain.Context) {
	switch m := ctx.Message().(type) {
	case *reserve:
		p := state.Of[purse](ctx)
		credit := min(p.Cents, theater.Price)
		p.Cents -= credit
		state.Post(ctx, m.For, &reserved{credit})
	case *refund:
		state.Of[purse](ctx).Cents += m.Cents
	}
}

func purchase(ctx actor.Context, env theater.Env) {
	self, _ := cluster.IdentityOf(ctx)
	switch m := ctx.Message().(type) {
	case *pay:
		*state.Of[pay](ctx) = *m
		state.Post(ctx, cluster.Identity{Kind: "boxoffice.Wallet", Identity: m.Customer}, &reserve{self})
	case *reserved:
		p := state.Of[pay](ctx)
		var err error
		if m.Cents < theater.Price {
			err = env.Payments.Charge(ctx, payments.Charge{Key: self.Identity, Customer: p.Customer, Card: p.Card, Cents: theater.Price - m.Cents})
		}
		if errors.Is(err, payments.ErrDeclined) {
			state.Post(ctx, cluster.Identity{Kind: "boxoffice.Wallet", Identity: p.Customer}, &refund{m.Cents})
		} else if err != nil {
			ctx.Respond(err)
			return
		}
		state.Post(ctx, p.Show, &outcome{p.Seat, err == nil})
	}
}
