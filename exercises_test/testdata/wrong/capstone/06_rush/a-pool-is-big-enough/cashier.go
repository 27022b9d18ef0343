package boxoffice

import (
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const poolSize = 256

// cashierOf spreads the customers over the pool.
func cashierOf(customer string) cluster.Identity {
	return cluster.Identity{Kind: "cashier", Identity: fmt.Sprint(crc32.ChecksumIEEE([]byte(customer)) % poolSize)}
}

type (
	cashier struct{ env theater.Env }
	bill    struct {
		Show, Customer, Card string
		Seat                 int32
		Credit               int64
	}
	refund struct{ Credit int64 }
)

func (c cashier) receive(ctx actor.Context) {
	if b, ok := ctx.Message().(*bill); ok {
		if err := c.charge(grain.Context{Context: ctx}, b); err != nil {
			ctx.Respond(err)
		}
	}
}

func (c cashier) charge(ctx grain.Context, b *bill) (err error) {
	if rest := theater.Price - b.Credit; rest > 0 {
		err = c.env.Payments.Charge(ctx, payments.Charge{Key: state.MessageID(ctx), Customer: b.Customer, Card: b.Card, Cents: rest})
	}
	if errors.Is(err, payments.ErrDeclined) {
		state.Post(ctx, theater.WalletGrainID(b.Customer), &refund{b.Credit})
	} else if err != nil {
		return err
	}
	return theater.NewShowStepsGrainClient(ctx.Cluster(), b.Show).PostSettle(ctx, &theater.Outcome{Seat: b.Seat, Paid: err == nil})
}

func (w *wallet) OnMessage(ctx grain.Context) {
	if m, ok := ctx.Message().(*refund); ok {
		state.Of[account](ctx).Cents += m.Credit
	}
}
