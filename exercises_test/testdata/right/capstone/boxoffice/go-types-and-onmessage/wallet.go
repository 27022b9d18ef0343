package boxoffice

import (
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// wallet implements [theater.WalletGrain]. It also charges the customer's card, so a slow
// card delays only its owner.
type wallet struct{ env theater.Env }

// account is the state of a wallet.
type account struct{ Cents int64 }

// pay is the first step of a payment, which takes what it can from the wallet.
type pay struct {
	Show cluster.Identity
	Seat int32
	Card string
}

// charge is the second step, which takes the rest from the card. It is a separate message so
// that the amount is saved before the provider sees it, and is the same in every retry.
type charge struct {
	Order  pay
	Credit int64 // already taken from the wallet
}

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

// OnMessage handles the steps of a payment.
func (w *wallet) OnMessage(ctx grain.Context) {
	switch m := ctx.Message().(type) {
	case *pay:
		a := state.Of[account](ctx)
		credit := min(a.Cents, theater.Price)
		a.Cents -= credit
		state.Post(ctx, ctx.Identity(), &charge{Order: *m, Credit: credit})
	case *charge:
		w.charge(ctx, m)
	}
}

func (w *wallet) charge(ctx grain.Context, m *charge) {
	var err error
	if rest := theater.Price - m.Credit; rest > 0 {
		key := state.MessageID(ctx) // the same in every run of this handler
		err = w.env.Payments.Charge(ctx, payments.Charge{Key: key, Customer: ctx.Identity().Identity, Card: m.Order.Card, Cents: rest})
	}
	switch {
	case errors.Is(err, payments.ErrDeclined):
		state.Of[account](ctx).Cents += m.Credit // refund
	case err != nil:
		ctx.Respond(err) // the outcome is unknown, so the outbox must retry
		return
	}
	state.Post(ctx, m.Order.Show, &settle{Seat: m.Order.Seat, Paid: err == nil})
}
