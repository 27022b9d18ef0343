// Package balance is the exercise Balance: a member that answers from memory, and is never stale.
package balance

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A Member is one process of the cluster. Its methods are never called concurrently.
type Member struct{ host }

// New returns the member with the ID self.
func New(self string, view []cluster.Member, parts Parts) *Member {
	return &Member{host: host{Parts: parts, self: self, view: view}}
}

// Sent is called when the member sends a heartbeat to the registry.
func (m *Member) Sent(number int) {
	m.Lease.Sent(number, m.Now())
}

// Answered is called when the member handles the ok for a heartbeat.
func (m *Member) Answered(number int) {
	m.Lease.Answered(number, m.Now())
}

// Balance returns the wallet's balance, or [ErrNotServing] if the member may not serve it.
func (m *Member) Balance(ctx context.Context) (int64, error) {
	if !m.serves() {
		return 0, ErrNotServing
	}
	return m.read(ctx)
}

// Deposit adds to the wallet and returns its balance, or [ErrNotServing] if the member may not serve it.
func (m *Member) Deposit(ctx context.Context, id string, amount int64) (int64, error) {
	if !m.serves() {
		return 0, ErrNotServing
	}
	return m.write(ctx, id, amount)
}

// serves reports whether the member may begin a request now.
func (m *Member) serves() bool {
	if !m.Lease.Serves(m.Now()) {
		m.wallet = nil
		return false
	}
	return m.owns()
}
