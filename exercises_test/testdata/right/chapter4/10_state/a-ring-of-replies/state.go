// Package state keeps replies in a 100-slot ring indexed by version, and stores them as
// lines of text.
package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"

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

type reply struct {
	request string
	Balance
}

type ring [100]reply

// Account is a virtual actor with persistent state.
type Account struct {
	id    cluster.Identity
	store Store
	known bool
	over  error
	now   Balance
	last  ring // the reply for version n is at index n%100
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
	a.known = false
	s, err := a.store.Load(ctx, a.id)
	if err != nil {
		return fmt.Errorf("load: %w", err)
	}
	now, last := Balance{Version: s.Version}, ring{}
	in := bytes.NewReader(s.Data)
	for in.Len() > 0 {
		var r reply
		if _, err := fmt.Fscanf(in, "%d %d %q\n", &r.Version, &r.Amount, &r.request); err != nil {
			return fmt.Errorf("decode the snapshot of %s: %w", a.id, err)
		}
		last[r.Version%100] = r
	}
	if s.Version > 0 {
		if now = last[s.Version%100].Balance; now.Version != s.Version {
			return fmt.Errorf("the snapshot of %s does not match version %d", a.id, s.Version)
		}
	}
	a.known, a.now, a.last = true, now, last
	return nil
}

// Apply executes the deposit, saves the result, and returns the new balance.
func (a *Account) Apply(ctx context.Context, d Deposit) (Balance, error) {
	if d.Request == "" {
		return Balance{}, errors.New("a deposit needs a Request")
	}
	if a.over != nil {
		return Balance{}, a.over
	}
	if !a.known {
		if err := a.Load(ctx); err != nil {
			return Balance{}, err
		}
	}
	for _, r := range a.last {
		if r.request == d.Request {
			return r.Balance, nil
		}
	}
	next := reply{d.Request, Balance{a.now.Amount + d.Amount, a.now.Version + 1}}
	last := a.last // a copy
	last[next.Version%100] = next
	var out bytes.Buffer
	for _, r := range last {
		if r.request != "" {
			fmt.Fprintf(&out, "%d %d %q\n", r.Version, r.Amount, r.request)
		}
	}
	if err := a.store.Save(ctx, a.id, Snapshot{next.Version, out.Bytes()}); err != nil {
		a.known = false
		err = fmt.Errorf("save: %w", err)
		if errors.Is(err, ErrStale) {
			a.over = err
		}
		return Balance{}, err
	}
	a.now, a.last = next.Balance, last
	return next.Balance, nil
}
