// Package wallet is the exercise Wallet: a wallet that survives crashes, retries and pauses.
package wallet

import (
	"context"
	"slices"
)

// State is the contents of the wallet. The store keeps it as JSON, so only exported fields survive.
type State struct {
	Balance int64
	Applied []string // the IDs of the deposits in Balance
	Version uint64   // the number of saves
}

// A Wallet is an activation of the wallet on one member. It handles one deposit at a time.
type Wallet struct {
	store Store
	state State
}

// Activate is called when a member gets a deposit and has no Wallet. If it returns an error, the
// client retries.
func Activate(ctx context.Context, store Store) (*Wallet, error) {
	state, err := store.Load(ctx)
	if err != nil {
		return nil, err
	}
	return &Wallet{store: store, state: state}, nil
}

// Deposit adds d to the wallet and returns the balance. A nil error acknowledges the deposit.
// After any other result, the member discards w and the client retries.
func (w *Wallet) Deposit(ctx context.Context, d Deposit) (int64, error) {
	if d.Amount == 0 || slices.Contains(w.state.Applied, d.ID) {
		return w.state.Balance, nil
	}
	w.state.Balance += d.Amount
	w.state.Applied = append(w.state.Applied, d.ID)
	w.state.Version++
	// One write holds both the money and the ID, so no crash can separate them.
	return w.state.Balance, w.store.Save(ctx, w.state)
}

// Accept runs in the store, like the condition of an SQL UPDATE. It reports whether next may
// replace stored, which is the zero State at first. No other write can come in between.
func Accept(stored, next State) bool {
	// After a missed save, the version can't be the next.
	return next.Version == stored.Version+1
}
