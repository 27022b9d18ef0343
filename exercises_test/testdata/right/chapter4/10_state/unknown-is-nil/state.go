// Package state holds a pointer to the stored state, which is nil until it is loaded.
// Ledgers are immutable, and each deposit creates a new one.
package state

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Snapshot is the stored state of an identity.
type Snapshot struct {
	Version uint64
	Data    []byte
}

// ErrStale means that another activation has saved in the meantime.
var ErrStale = errors.New("state: stale: another activation has saved")

// Store holds the latest snapshot of each identity.
type Store interface {
	Load(ctx context.Context, id cluster.Identity) (Snapshot, error)
	Save(ctx context.Context, id cluster.Identity, s Snapshot) error
}

// Deposit asks an account to add to its balance.
type Deposit struct {
	Request string
	Amount  int64
}

// Balance is the reply to a Deposit.
type Balance struct {
	Amount  int64
	Version uint64
}

type ledger struct {
	Balance
	Replies map[string]Balance // by Request
}

// with returns a copy of l that includes d.
func (l *ledger) with(d Deposit) *ledger {
	next := &ledger{Balance{l.Amount + d.Amount, l.Version + 1}, map[string]Balance{}}
	maps.Copy(next.Replies, l.Replies)
	maps.DeleteFunc(next.Replies, func(_ string, b Balance) bool { return b.Version+100 <= next.Version })
	next.Replies[d.Request] = next.Balance
	return next
}

// Account is a virtual actor with persistent state.
type Account struct {
	id     cluster.Identity
	store  Store
	ledger *ledger
	stale  bool
}

// NewAccount returns the account for id, without loading it.
func NewAccount(id cluster.Identity, store Store) *Account { return &Account{id: id, store: store} }

// Receive implements [actor.Actor].
func (a *Account) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		_ = a.Load(ctx) // on failure, Apply loads again
	case *Deposit:
		balance, err := a.Apply(ctx, *m)
		switch {
		case err == nil:
			ctx.Respond(&balance)
		case errors.Is(err, ErrStale):
			ctx.Respond(&actor.RejectedError{Reason: fmt.Errorf("%w: %w", actor.ErrNotDelivered, err)})
			ctx.Stop(ctx.Self())
		default:
			ctx.Respond(err)
		}
	}
}

// Load reads the account's state from the store.
func (a *Account) Load(ctx context.Context) error {
	a.ledger = nil
	stored, err := a.store.Load(ctx, a.id)
	if err != nil {
		return fmt.Errorf("load %s: %w", a.id, err)
	}
	l := new(ledger)
	if stored.Version != 0 {
		if err := json.Unmarshal(stored.Data, l); err != nil {
			return fmt.Errorf("decode %s: %w", a.id, err)
		}
	}
	a.ledger = l
	return nil
}

// Apply executes the deposit, saves the result, and returns the new balance.
func (a *Account) Apply(ctx context.Context, d Deposit) (Balance, error) {
	if a.stale {
		return Balance{}, ErrStale
	}
	if len(d.Request) == 0 {
		return Balance{}, fmt.Errorf("deposit of %d has no Request", d.Amount)
	}
	if a.ledger == nil {
		if err := a.Load(ctx); err != nil {
			return Balance{}, err
		}
	}
	if first, again := a.ledger.Replies[d.Request]; again {
		return first, nil
	}
	next := a.ledger.with(d)
	a.ledger = nil // unknown until the save succeeds
	data, err := json.Marshal(next)
	if err != nil {
		return Balance{}, err
	}
	if err := a.store.Save(ctx, a.id, Snapshot{Version: next.Version, Data: data}); err != nil {
		a.stale = errors.Is(err, ErrStale)
		return Balance{}, fmt.Errorf("%s was not saved: %w", a.id, err)
	}
	a.ledger = next
	return next.Balance, nil
}
