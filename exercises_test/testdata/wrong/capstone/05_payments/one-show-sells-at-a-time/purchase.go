package boxoffice

import (
	"errors"
	"fmt"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// purchaseOf returns the grain that coordinates the purchase of a seat.
func purchaseOf(seat int32) cluster.Identity {
	return cluster.Identity{Kind: "purchase", Identity: fmt.Sprint("seat-", seat)}
}

type (
	purchase struct{ env theater.Env }
	sale     struct {
		Show, Customer, Card string
		Seat                 int32
	}
	start   struct{}
	reserve struct{ Sale sale }
	charge  struct {
		Sale   sale
		Credit int64
	}
	refund struct{ Credit int64 }
)

func (p purchase) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *sale:
		*state.Of[sale](ctx) = *m
		state.Post(ctx, purchaseOf(m.Seat), &start{})
	case *start:
		s := *state.Of[sale](ctx)
		state.Post(ctx, theater.WalletGrainID(s.Customer), &reserve{s})
	case *charge:
		if err := p.charge(grain.Context{Context: ctx}, m.Sale, m.Credit); err != nil {
			ctx.Respond(err)
		}
	}
}

func (p purchase) charge(ctx grain.Context, s sale, credit int64) (err error) {
	if rest := theater.Price - credit; rest > 0 {
		err = p.env.Payments.Charge(ctx, payments.Charge{Key: state.MessageID(ctx), Customer: s.Customer, Card: s.Card, Cents: rest})
	}
	if errors.Is(err, payments.ErrDeclined) {
		state.Post(ctx, theater.WalletGrainID(s.Customer), &refund{credit})
	} else if err != nil {
		return err
	}
	return theater.NewShowStepsGrainClient(ctx.Cluster(), s.Show).PostSettle(ctx, &theater.Outcome{Seat: s.Seat, Paid: err == nil})
}

func (w *wallet) OnMessage(ctx grain.Context) {
	switch m := ctx.Message().(type) {
	case *reserve:
		a := state.Of[account](ctx)
		credit := min(a.Cents, theater.Price)
		a.Cents -= credit
		state.Post(ctx, purchaseOf(m.Sale.Seat), &charge{m.Sale, credit})
	case *refund:
		state.Of[account](ctx).Cents += m.Credit
	}
}
