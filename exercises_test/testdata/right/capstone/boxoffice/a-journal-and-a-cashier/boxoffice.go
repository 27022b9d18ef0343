// Package boxoffice solves the capstone without the outbox. A show is event-sourced and uses
// reminders for its holds. A separate cashier actor for each purchase calls the wallet and the
// provider, and repeats the whole sequence with the same idempotency keys until it succeeds.
package boxoffice

import (
	"errors"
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
	keys := state.Deduplicate(24 * time.Hour)
	return []cluster.Kind{
		theater.NewShowKind(func() theater.ShowGrain { return &show{holdFor: env.HoldFor} },
			state.KeepJournal(env.Store, state.Journal[house, event]{Apply: (*house).apply}), keys, state.BatchCommits()),
		theater.NewWalletKind(func() theater.WalletGrain { return wallet{} }, state.Keep(env.Store, state.Type[account]{}), keys),
		cluster.NewKind("cashier", actor.PropsFromFunc(cashier{env.Payments}.receive)),
		state.Reminders(env.Store),
	}
}

func Messages() []any { return []any{&event{}, &withdraw{}} }

type cashier struct{ provider payments.Provider }

func (c cashier) receive(ctx actor.Context) {
	if sale, ok := ctx.Message().(*event); ok {
		if paid, err := c.collect(grain.Context{Context: ctx}, sale); err != nil {
			ctx.Respond(err)
		} else {
			ctx.Respond(paid)
		}
	}
}

// collect keeps no state, because every step returns its first result when it is repeated.
func (c cashier) collect(ctx grain.Context, sale *event) (paid bool, err error) {
	key, wallet := ctx.Identity().Identity, cluster.Identity{Kind: "boxoffice.Wallet", Identity: sale.Customer}
	credit, err := cluster.Request[int64](ctx, ctx.Cluster(), wallet, &withdraw{theater.Price}, cluster.WithIdempotencyKey(key))
	if err == nil && credit < theater.Price {
		err = c.provider.Charge(ctx, payments.Charge{Key: key, Customer: sale.Customer, Card: sale.Card, Cents: theater.Price - credit})
	}
	if !errors.Is(err, payments.ErrDeclined) {
		return true, err
	}
	_, err = cluster.Request[int64](ctx, ctx.Cluster(), wallet, &withdraw{-credit}, cluster.WithIdempotencyKey(key+" refund"))
	return false, err
}

type (
	wallet   struct{}
	account  struct{ Cents int64 }
	withdraw struct{ UpTo int64 }
)

func (w wallet) Deposit(ctx grain.Context, m *theater.Money) (*theater.Money, error) {
	if m.Cents < 1 || m.Cents > theater.MaxDeposit {
		return nil, status.Error(codes.InvalidArgument, "invalid amount")
	}
	state.Of[account](ctx).Cents += m.Cents
	return w.Balance(ctx, nil)
}

func (wallet) Balance(ctx grain.Context, _ *emptypb.Empty) (*theater.Money, error) {
	return &theater.Money{Cents: state.Of[account](ctx).Cents}, nil
}

func (wallet) OnMessage(ctx grain.Context) {
	if m, ok := ctx.Message().(*withdraw); ok {
		taken := min(m.UpTo, state.Of[account](ctx).Cents)
		state.Of[account](ctx).Cents -= taken
		ctx.Respond(taken)
	}
}
