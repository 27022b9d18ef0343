// Package boxoffice solves the capstone with a Buy that replies only when the payment has finished.
// The show asks the wallet directly, and a watchdog asks again every minute, so a purchase that is
// interrupted recovers slowly. The wallet remembers each purchase instead of relying on keys.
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

func Kinds(env theater.Env) []cluster.Kind {
	return []cluster.Kind{
		theater.NewShowKind(func() theater.ShowGrain { return &show{holdFor: env.HoldFor} },
			state.Durable(env.Store, state.Type[house]{}), state.BatchCommits()),
		theater.NewWalletKind(func() theater.WalletGrain { return wallet{env.Payments} }, state.Durable(env.Store, state.Type[account]{})),
	}
}

func Messages() []any { return []any{&check{}, &collect{}} }

type wallet struct{ provider payments.Provider }

type account struct {
	Cents     int64
	Purchases map[string]purchase
}

type purchase struct {
	Credit   int64
	Declined bool
}

// collect asks a wallet to pay for a seat. The reply is whether it did.
type collect struct{ ID, Card string }

func (w wallet) Deposit(ctx grain.Context, m *theater.Money) (*theater.Money, error) {
	if m.GetCents() < 1 || m.GetCents() > theater.MaxDeposit {
		return nil, status.Error(codes.InvalidArgument, "invalid amount")
	}
	state.Of[account](ctx).Cents += m.GetCents()
	return w.Balance(ctx, nil)
}

func (wallet) Balance(ctx grain.Context, _ *emptypb.Empty) (*theater.Money, error) {
	return &theater.Money{Cents: state.Of[account](ctx).Cents}, nil
}

func (w wallet) OnMessage(ctx grain.Context) {
	if m, ok := ctx.Message().(*collect); ok {
		if paid, err := w.collect(ctx, m); err != nil {
			ctx.Respond(err)
		} else {
			ctx.Respond(paid)
		}
	}
}

func (w wallet) collect(ctx grain.Context, m *collect) (paid bool, err error) {
	a := state.Of[account](ctx)
	p, known := a.Purchases[m.ID]
	if !known {
		p.Credit = min(a.Cents, theater.Price)
		a.Cents -= p.Credit
		if a.Purchases == nil {
			a.Purchases = map[string]purchase{}
		}
		a.Purchases[m.ID] = p
		if err := state.Save(ctx); err != nil {
			return false, err
		}
	}
	if p.Declined || p.Credit == theater.Price {
		return !p.Declined, nil
	}
	err = w.provider.Charge(ctx, payments.Charge{Key: m.ID, Customer: ctx.Identity().Identity, Card: m.Card, Cents: theater.Price - p.Credit})
	if errors.Is(err, payments.ErrDeclined) {
		a.Cents += p.Credit
		a.Purchases[m.ID] = purchase{Declined: true}
		return false, nil
	}
	return true, err
}
