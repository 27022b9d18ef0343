package boxoffice

import (
	"errors"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A payment is a purchase with the key that the show has chosen for it.
type payment struct {
	Key, Show, Card string
	Seat            int32
	Reserved        bool // the credit has been taken
	Credit          int64
}

func (w *wallet) OnMessage(ctx grain.Context) {
	p, ok := ctx.Message().(*payment)
	if !ok {
		return
	}
	a := state.Of[account](ctx)
	if !p.Reserved {
		next := *p
		next.Reserved, next.Credit = true, min(a.Cents, theater.Price)
		a.Cents -= next.Credit
		state.Post(ctx, ctx.Identity(), &next)
		return
	}
	var err error
	if rest := theater.Price - p.Credit; rest > 0 {
		err = w.env.Payments.Charge(ctx, payments.Charge{Key: p.Key, Customer: ctx.Identity().Identity, Card: p.Card, Cents: rest})
	}
	if errors.Is(err, payments.ErrDeclined) {
		a.Cents += p.Credit
	} else if err != nil {
		ctx.Respond(err)
		return
	}
	outcome := &theater.Outcome{Seat: p.Seat, Paid: err == nil}
	if err := theater.NewShowStepsGrainClient(ctx.Cluster(), p.Show).PostSettle(ctx, outcome); err != nil {
		ctx.Respond(err)
	}
}
