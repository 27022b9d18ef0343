// Package wallet is the naive stand-in for Wallet. It keeps the balance in memory, and counts every deposit that it receives.
package wallet

import "context"

// State is never stored.
type State struct{}

// A Wallet is an activation of the wallet.
type Wallet struct{ balance int64 }

// Activate returns an empty wallet.
func Activate(context.Context, Store) (*Wallet, error) { return &Wallet{}, nil }

// Deposit adds d to the balance, even if it is a retry.
func (w *Wallet) Deposit(_ context.Context, d Deposit) (int64, error) {
	w.balance += d.Amount
	return w.balance, nil
}

// Accept allows every write.
func Accept(_, _ State) bool { return true }
