package balance

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// ErrNotServing tells a client to send its request to another member.
var ErrNotServing = errors.New("balance: this member may not serve the wallet")

// Parts are your solutions to three earlier exercises, and the clock.
//
// Before Activate calls your code, it writes the number of the member's view to the store as a fencing token. From then on,
// the store rejects members with older views, so no deposit can be saved behind the new owner's back.
type Parts struct {
	Owner    func(cluster.Identity, []cluster.Member) (cluster.Member, error) // from Placement
	Lease    Lease                                                            // from Lease
	Activate func(context.Context) (Wallet, error)                            // from Wallet

	Now func() time.Duration // the time since the start of the run
}

// A Lease is the lease that you wrote. It knows only what it is told.
type Lease interface {
	Sent(number int, now time.Duration)
	Answered(number int, now time.Duration)
	Serves(now time.Duration) bool
}

// A Wallet is an activation of the wallet that you wrote.
type Wallet interface {
	Deposit(ctx context.Context, id string, amount int64) (balance int64, err error)
}

// A host is the part of a [Member] that keeps the view and the wallet.
type host struct {
	Parts

	self    string // this member's ID
	view    []cluster.Member
	wallet  Wallet // nil until it is activated
	failed  bool   // wallet has returned an error, so it must not get another deposit
	balance int64  // the wallet's, kept in memory
}

// SetView is called when a new list of members arrives from the registry.
func (h *host) SetView(members []cluster.Member) { h.view = members }

// owns reports whether placement picks this member in the latest view that it has received.
func (h *host) owns() bool {
	owner, err := h.Owner(cluster.Identity{Kind: "wallet", Identity: "ada"}, h.view)
	return err == nil && owner.ID == h.self
}

// read returns the balance from memory. It calls the store only if it has to activate the wallet.
func (h *host) read(ctx context.Context) (int64, error) {
	if h.wallet == nil {
		if err := h.activate(ctx); err != nil {
			return 0, err
		}
	}
	return h.balance, nil
}

// write makes a deposit and returns the balance. It activates the wallet if necessary.
func (h *host) write(ctx context.Context, id string, amount int64) (int64, error) {
	if h.wallet == nil || h.failed {
		if err := h.activate(ctx); err != nil {
			return 0, err
		}
	}
	balance, err := h.wallet.Deposit(ctx, id, amount)
	if err != nil {
		h.failed = true
		return 0, err
	}
	h.balance = max(h.balance, balance) // a retry may get the balance of its first reply
	return h.balance, nil
}

func (h *host) activate(ctx context.Context) error {
	wallet, err := h.Activate(ctx)
	if err != nil {
		return err
	}
	// A deposit of 0 is the only way to ask a wallet for its balance.
	balance, err := wallet.Deposit(ctx, rand.Text(), 0)
	if err != nil {
		return err
	}
	h.wallet, h.failed, h.balance = wallet, false, balance
	return nil
}
