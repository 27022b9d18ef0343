// Package wallet is the exercise Wallet: a wallet that survives crashes, retries and pauses.
package wallet

import (
	"context"
	"errors"
)

// State is the contents of the wallet. The store keeps it as JSON, so only exported fields survive.
type State struct {
	Balance int64
	Replies map[string]int64
	Version int
}

// A Wallet is an activation of the wallet on one member. It handles one deposit at a time.
type Wallet struct {
	store Store
	state State
}

// Activate is called when a member gets a deposit and has no Wallet. If it returns an error, the
// client retries.
func Activate(ctx context.Context, store Store) (*Wallet, error) {
	return &Wallet{store: store}, nil
}

// Deposit adds d to the wallet and returns the balance. A nil error acknowledges the deposit.
// After any other result, the member discards w and the client retries.
func (w *Wallet) Deposit(ctx context.Context, d Deposit) (int64, error) {
	for {
		s, err := w.store.Load(ctx)
		if err != nil {
			return 0, err
		}
		if reply, ok := s.Replies[d.ID]; ok {
			return reply, nil
		}
		if s.Replies == nil {
			s.Replies = map[string]int64{}
		}
		s.Balance += d.Amount
		s.Replies[d.ID] = s.Balance
		s.Version++
		if err := w.store.Save(ctx, s); !errors.Is(err, ErrRejected) {
			return s.Balance, err
		}
	}
}

// Accept runs in the store, like the condition of an SQL UPDATE. It reports whether next may
// replace stored, which is the zero State at first. No other write can come in between.
func Accept(stored, next State) bool {
	return next.Version > stored.Version
}
