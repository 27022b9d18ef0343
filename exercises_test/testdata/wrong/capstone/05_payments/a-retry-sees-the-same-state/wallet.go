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

// Pay takes a seat's price from the wallet and the card.
func (w *wallet) Pay(ctx grain.Context, p *theater.Purchase) (*emptypb.Empty, error) {
	a := state.Of[account](ctx)
	credit := min(a.Cents, theater.Price)
	next := &theater.Purchase{Show: p.GetShow(), Seat: p.GetSeat(), Card: p.GetCard(), Credit: credit}
	return w.Charge(ctx, next)
}

// Charge takes the rest of the price from the card, and reports the outcome to the show.
func (w *wallet) Charge(ctx grain.Context, p *theater.Purchase) (*emptypb.Empty, error) {
	var err error
	if rest := theater.Price - p.GetCredit(); rest > 0 {
		key := state.MessageID(ctx) // the same in every run of this handler
		err = w.env.Payments.Charge(ctx, payments.Charge{Key: key, Customer: ctx.Identity().Identity, Card: p.GetCard(), Cents: rest})
	}
	switch {
	case err == nil:
		state.Of[account](ctx).Cents -= p.GetCredit()
	case !errors.Is(err, payments.ErrDeclined):
		return nil, err // the outcome is unknown, so the outbox must retry
	}
	outcome := &theater.Outcome{Seat: p.GetSeat(), Paid: err == nil}
	return &emptypb.Empty{}, theater.NewShowStepsGrainClient(ctx.Cluster(), p.GetShow()).PostSettle(ctx, outcome)
}
