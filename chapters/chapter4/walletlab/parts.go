package walletlab

import (
	"context"
	"time"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	balance "github.com/protocluster/workshop/chapters/chapter4/17_balance"
)

// Parts returns the learner's placement, lease and wallet, for [balance.New].
//
// A new lease is valid as if a heartbeat had been sent at start. That heartbeat is [Registry.Join], so
// take start before you call Join.
func Parts(store wallet.Store, start time.Time) balance.Parts {
	return balance.Parts{
		Owner:    placement.Owner,
		Lease:    lease.New(),
		Activate: func(ctx context.Context) (balance.Wallet, error) { return Activate(ctx, store) },
		// Since uses the monotonic clock, so setting the time of day can't extend a lease.
		Now: func() time.Duration { return time.Since(start) },
	}
}

// Activate activates the learner's wallet for the learner's member.
func Activate(ctx context.Context, store wallet.Store) (balance.Wallet, error) {
	w, err := wallet.Activate(ctx, store)
	if err != nil {
		return nil, err
	}
	return activation{w}, nil
}

type activation struct{ wallet *wallet.Wallet }

func (a activation) Deposit(ctx context.Context, id string, amount int64) (int64, error) {
	return a.wallet.Deposit(ctx, wallet.Deposit{ID: id, Amount: amount})
}
