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

// wallet implements [theater.WalletStepsGrain]. It also charges the customer's card, so a slow
// card delays only its owner.
type wallet struct{ env theater.Env }

// account is the state of a wallet.
type account struct{ Cents int64 }

// Deposit adds credit and returns the new balance.
func (w *wallet) Deposit(ctx grain.Context, amount *theater.Money) (*theater.Money, error) {
	if amount.GetCents() <= 0 || amount.GetCents() > theater.MaxDeposit {
		return nil, status.Errorf(codes.InvalidArgument, "a deposit must be from 1 to %d cents", theater.MaxDeposit)
	}
	state.Of[account](ctx).Cents += amount.GetCents()
	return w.Balance(ctx, nil)
}

// Balance returns the credit that is left.
func (w *wallet) Balance(ctx grain.Context, _ *emptypb.Empty) (*theater.Money, error) {
	return &theater.Money{Cents: state.Of[account](ctx).Cents}, nil
}

// Pay takes as much of a seat's price as it can from the wallet. Charging the card is a separate
// step, so that the amount is saved before the provider sees it, and is the same in every retry.
func (w *wallet) Pay(ctx grain.Context, p *theater.Purchase) (*emptypb.Empty, error) {
	a := state.Of[account](ctx)
	credit := min(a.Cents, theater.Price)
	a.Cents -= credit
	state.Post(ctx, theater.ShowGrainID(p.GetShow()), &charge{Seat: p.GetSeat(), Card: p.GetCard(), Credit: credit})
	return &emptypb.Empty{}, nil
}

// Charge is not used, because the show charges the card.
func (w *wallet) Charge(grain.Context, *theater.Purchase) (*emptypb.Empty, error) {
	return nil, status.Error(codes.Unimplemented, "the show charges the card")
}

type charge struct {
	Seat   int32
	Card   string
	Credit int64
}

type refund struct{ Cents int64 }

func (w *wallet) OnMessage(ctx grain.Context) {
	if m, ok := ctx.Message().(*refund); ok {
		state.Of[account](ctx).Cents += m.Cents
	}
}

func (s *show) OnMessage(ctx grain.Context) {
	m, ok := ctx.Message().(*charge)
	if !ok {
		return
	}
	customer := state.Of[house](ctx).Seats[m.Seat].Customer
	var err error
	if rest := theater.Price - m.Credit; rest > 0 {
		key := state.MessageID(ctx) // the same in every run of this handler
		err = s.env.Payments.Charge(ctx, payments.Charge{Key: key, Customer: customer, Card: m.Card, Cents: rest})
	}
	switch {
	case errors.Is(err, payments.ErrDeclined):
		state.Post(ctx, theater.WalletGrainID(customer), &refund{Cents: m.Credit})
	case err != nil:
		ctx.Respond(err) // the outcome is unknown, so the outbox must retry
		return
	}
	if err := theater.ShowStepsGrainSelf(ctx).PostSettle(ctx, &theater.Outcome{Seat: m.Seat, Paid: err == nil}); err != nil {
		ctx.Respond(err)
	}
}
