// Package resale keeps a show's tickets in one grain, which charges cards in the background.
package resale

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// Kinds returns the kinds that every member hosts in addition to those of the box office.
func Kinds(env theater.Env) []cluster.Kind {
	return []cluster.Kind{
		market.NewResaleKind(func() market.ResaleGrain { return exchange{env.Payments} }, state.Durable(env.Store, state.Type[book]{})),
	}
}

// Messages returns a value of each Go type that the grains post or send to one another.
func Messages() []any { return []any{&collect{}} }

type exchange struct{ cards payments.Provider }

type book struct {
	Owners    [theater.House + 1]string // "" until the seat is first offered
	Offers    map[int32]listing
	Purchases int
}

type listing struct {
	Cents  int64
	Charge *payments.Charge // while a purchase is pending
}

// collect makes the exchange attempt the pending charge for a seat.
type collect struct{ Seat int32 }

var (
	errInvalid = status.Error(codes.InvalidArgument, "the customer or the price is invalid")
	errRefused = status.Error(codes.FailedPrecondition, "the ticket doesn't allow this request")
)

func (exchange) Offer(ctx grain.Context, r *market.OfferRequest) (*emptypb.Empty, error) {
	if r.GetCustomer() == "" || r.GetCents() <= 0 || r.GetCents() > theater.MaxDeposit {
		return nil, errInvalid
	}
	b := state.Of[book](ctx)
	switch owner, err := b.owner(ctx, r.GetSeat()); {
	case err != nil:
		return nil, err
	case owner != r.GetCustomer() || b.Offers[r.GetSeat()].Charge != nil:
		return nil, errRefused
	}
	if b.Offers == nil {
		b.Offers = map[int32]listing{}
	}
	b.Owners[r.GetSeat()], b.Offers[r.GetSeat()] = r.GetCustomer(), listing{Cents: r.GetCents()}
	return nil, nil
}

func (exchange) Withdraw(ctx grain.Context, r *market.WithdrawRequest) (*emptypb.Empty, error) {
	b := state.Of[book](ctx)
	if l, ok := b.Offers[r.GetSeat()]; !ok || l.Charge != nil || b.Owners[r.GetSeat()] != r.GetCustomer() {
		return nil, errRefused
	}
	delete(b.Offers, r.GetSeat())
	return nil, nil
}

func (exchange) Buy(ctx grain.Context, r *market.BuyRequest) (*emptypb.Empty, error) {
	b := state.Of[book](ctx)
	switch l, ok := b.Offers[r.GetSeat()]; {
	case r.GetCustomer() == "":
		return nil, errInvalid
	case !ok || l.Charge != nil || l.Cents != r.GetCents() || b.Owners[r.GetSeat()] == r.GetCustomer():
		return nil, errRefused
	}
	b.Purchases++
	key := fmt.Sprint(ctx.Identity(), "/", b.Purchases)
	b.Offers[r.GetSeat()] = listing{r.GetCents(), &payments.Charge{Key: key, Customer: r.GetCustomer(), Card: r.GetCard(), Cents: r.GetCents()}}
	state.Post(ctx, ctx.Identity(), &collect{r.GetSeat()}, state.After(time.Millisecond)) // delayed messages don't wait for each other
	return nil, nil
}

func (exchange) Lookup(ctx grain.Context, r *market.LookupRequest) (*market.Ticket, error) {
	b := state.Of[book](ctx)
	owner, err := b.owner(ctx, r.GetSeat())
	if err != nil {
		return nil, err
	}
	t := &market.Ticket{Owner: owner, Cents: b.Offers[r.GetSeat()].Cents}
	if c := b.Offers[r.GetSeat()].Charge; c != nil {
		t.Buyer = c.Customer
	}
	return t, nil
}

func (x exchange) OnMessage(ctx grain.Context) {
	m, ok := ctx.Message().(*collect)
	if !ok {
		return
	}
	c := *state.Of[book](ctx).Offers[m.Seat].Charge
	actor.Reenter(ctx.Context, func(ctx context.Context) (struct{}, error) { return struct{}{}, x.cards.Charge(ctx, c) }, func(_ struct{}, err error) {
		switch b := state.Of[book](ctx); {
		case errors.Is(err, payments.ErrDeclined):
			b.Offers[m.Seat], err = listing{Cents: c.Cents}, nil
		case err == nil:
			err = theater.NewWalletGrainClient(ctx.Cluster(), b.Owners[m.Seat]).PostDeposit(ctx, &theater.Money{Cents: c.Cents})
			b.Owners[m.Seat] = c.Customer
			delete(b.Offers, m.Seat)
		}
		if err != nil {
			ctx.Respond(err)
		}
	})
}

func (b *book) owner(ctx grain.Context, seat int32) (string, error) {
	if seat < 1 || seat > theater.House {
		return "", errRefused
	}
	if b.Owners[seat] != "" {
		return b.Owners[seat], nil
	}
	seats, err := theater.NewShowGrainClient(ctx.Cluster(), ctx.Identity().Identity).Seats(ctx, new(emptypb.Empty))
	if err != nil {
		return "", &actor.RejectedError{Reason: actor.ErrNotDelivered}
	}
	for _, s := range seats.GetTaken() {
		if s.GetNumber() == seat && s.GetStatus() == theater.Status_SOLD {
			return s.GetCustomer(), nil
		}
	}
	return "", errRefused
}
