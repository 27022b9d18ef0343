package service

import (
	"context"
	"errors"
	"log/slog"

	"github.com/protocluster/workshop/benchmarks/internal/service/internal/gen/accountpb"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// accountState is the persistent state of an account.
type accountState struct{ Cents int64 }

type account struct{}

// Deposit implements accountpb.AccountGrain. The reply is sent after the state is saved.
func (account) Deposit(ctx grain.Context, amount *accountpb.Amount) (*accountpb.Balance, error) {
	a := state.Of[accountState](ctx)
	a.Cents += amount.GetCents()
	return &accountpb.Balance{Cents: a.Cents}, nil
}

// withGrains hosts the accounts on a cluster member.
func withGrains(ctx context.Context, s store, place string) (deposit, func() error, error) {
	db, err := s.keep(ctx, place)
	if err != nil {
		return nil, nil, err
	}
	kind := accountpb.NewAccountKind(func() accountpb.AccountGrain { return account{} }, state.Keep(db, state.Type[accountState]{}))
	node, err := join(ctx, newProvider(), []cluster.Kind{kind})
	if err != nil {
		return nil, nil, errors.Join(err, db.Close())
	}
	pay := func(ctx context.Context, account string, cents int64) (int64, error) {
		balance, err := accountpb.NewAccountGrainClient(node, account).Deposit(ctx, &accountpb.Amount{Cents: cents})
		return balance.GetCents(), err
	}
	return pay, func() error { return errors.Join(node.Close(), db.Close()) }, nil
}

// newProvider returns the provider of a new cluster.
func newProvider() cluster.Provider { return test.NewTestProvider(test.NewInMemAgent()) }

// join starts a member that uses leases.
func join(ctx context.Context, provider cluster.Provider, kinds []cluster.Kind, opts ...remote.Option) (*cluster.Cluster, error) {
	config := cluster.Configure("bank", provider, partition.New(),
		remote.Configure("127.0.0.1", 0, opts...), cluster.WithKinds(kinds...))
	node := cluster.New(actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler))), config)
	return node, node.Join(ctx)
}
