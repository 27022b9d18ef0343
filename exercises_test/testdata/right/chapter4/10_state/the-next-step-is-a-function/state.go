// Package state uses state functions instead of flags: an account holds the function that
// will handle its next deposit. Snapshots are encoded with gob.
package state

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"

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

// Account holds the function that will handle its next deposit.
type Account struct {
	id    cluster.Identity
	store Store
	stale bool
	next  func(ctx context.Context, d Deposit) (Balance, error)
}

// ledger is the immutable content of a snapshot.
type ledger struct {
	Last Balance
	Done map[string]Balance // the last hundred, by Request
}

func NewAccount(id cluster.Identity, store Store) *Account {
	a := &Account{id: id, store: store}
	a.next = a.unknown
	return a
}

func (a *Account) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		_ = a.Load(ctx)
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

func (a *Account) Apply(ctx context.Context, d Deposit) (Balance, error) {
	if d.Request == "" {
		return Balance{}, errors.New("deposit has no Request")
	}
	return a.next(ctx, d)
}

func (a *Account) Load(ctx context.Context) error {
	if a.stale {
		return ErrStale
	}
	a.next = a.unknown
	s, err := a.store.Load(ctx, a.id)
	if err != nil {
		return fmt.Errorf("load: %w", err)
	}
	var l ledger
	if s.Version > 0 {
		if err := gob.NewDecoder(bytes.NewReader(s.Data)).Decode(&l); err != nil {
			return fmt.Errorf("read: %w", err)
		}
	}
	a.next = a.known(l)
	return nil
}

// unknown handles a deposit for an account that isn't loaded.
func (a *Account) unknown(ctx context.Context, d Deposit) (Balance, error) {
	if err := a.Load(ctx); err != nil {
		return Balance{}, err
	}
	return a.next(ctx, d)
}

// known returns the deposit handler for an account in state l.
func (a *Account) known(l ledger) func(ctx context.Context, d Deposit) (Balance, error) {
	return func(ctx context.Context, d Deposit) (Balance, error) {
		if first, again := l.Done[d.Request]; again {
			return first, nil
		}
		now := ledger{Last: Balance{Amount: l.Last.Amount + d.Amount, Version: l.Last.Version + 1}, Done: make(map[string]Balance)}
		now.Done[d.Request] = now.Last
		for request, b := range l.Done {
			if b.Version+100 > now.Last.Version {
				now.Done[request] = b
			}
		}
		var data bytes.Buffer
		err := gob.NewEncoder(&data).Encode(now)
		if err == nil {
			err = a.store.Save(ctx, a.id, Snapshot{Version: now.Last.Version, Data: data.Bytes()})
		}
		switch {
		case err == nil:
			a.next = a.known(now)
			return now.Last, nil
		case errors.Is(err, ErrStale):
			a.stale = true
			a.next = func(context.Context, Deposit) (Balance, error) { return Balance{}, ErrStale }
		default:
			a.next = a.unknown
		}
		return Balance{}, fmt.Errorf("save: %w", err)
	}
}
