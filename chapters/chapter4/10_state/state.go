// Package state is the exercise State: persisting state so that it survives a failover.
package state

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Snapshot is the stored state of an identity.
type Snapshot struct {
	Version uint64 // incremented by each Save; zero if nothing is stored
	Data    []byte
}

// ErrStale is returned by Save for any version other than the next one. It means that
// another activation has saved in the meantime.
var ErrStale = errors.New("state: stale: another activation has saved")

// Store holds the latest snapshot of each identity. Its methods are safe for concurrent
// use.
type Store interface {
	// Load returns the snapshot for id, or the zero Snapshot if there is none.
	Load(ctx context.Context, id cluster.Identity) (Snapshot, error)
	// Save replaces the snapshot for id with s if s.Version is the stored version plus
	// one. Otherwise it does nothing and returns an error that matches [ErrStale]. After
	// any other error, the write may or may not have been applied.
	Save(ctx context.Context, id cluster.Identity, s Snapshot) error
}

// Deposit asks an account to add Amount to its balance. Request is an idempotency key: it
// is unique to each deposit, and stays the same on retries.
type Deposit struct {
	Request string
	Amount  int64
}

// Balance is the reply to a [Deposit], sent once the deposit is durable. It holds the
// resulting balance and version.
type Balance struct {
	Amount  int64
	Version uint64
}

// Account is a virtual actor with persistent state. It is not safe for concurrent use.
type Account struct {
	id    cluster.Identity
	store Store
	// Add your fields here.
}

// NewAccount returns the account for id, without loading it.
func NewAccount(id cluster.Identity, store Store) *Account { return &Account{id: id, store: store} }

// Receive implements [actor.Actor]. A stale account stops and replies with a retryable
// error, so that the caller's retry reaches the newer activation.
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

// Load reads the account's state from the store. If it fails, the account is left
// unloaded, which is not the same as empty.
func (a *Account) Load(ctx context.Context) error {
	return todo.Error("4.10")
}

// Apply executes d, saves the result, and returns the new balance. It first loads the
// account if necessary. A failed Save must not keep later deposits from succeeding.
//
// A duplicate of any of the last 100 deposits is not executed again, by this or any later
// activation, and gets the original reply. A deposit with an empty Request is rejected.
//
// [ErrStale] means that another activation has taken over. From then on, Apply saves
// nothing and always returns ErrStale.
func (a *Account) Apply(ctx context.Context, d Deposit) (Balance, error) {
	return Balance{}, todo.Error("4.10")
}
