package membership

import (
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// StepAside leaves the view, like Leave, and ignores attempts to admit the node until
// StepBack is called. It is used when other nodes cannot dial this one. The host releases
// its activations and calls Drained as usual, and the node later rejoins under a new ID.
func (m *Membership) StepAside() {
	m.peers.aside.Store(true)
	if m.current.Load().view != nil {
		m.step(sealedview.Leave{})
	}
}

// StepBack allows the node to rejoin after StepAside.
func (m *Membership) StepBack() { m.peers.aside.Store(false) }

// StayOut sets whether the node's next incarnation has to wait. After StepAside alone, the node still asks to join, so that the
// members keep dialing it, and it replaces them if they are down.
func (m *Membership) StayOut(out bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.notifier.staysOut = out
	m.mu.broadcast()
}

// PingStore reads the view store and returns the error. It blocks for up to two leases. The protocol doesn't see the result.
func (m *Membership) PingStore(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.store.config.Params.StoreTimeout())
	defer cancel()
	_, err := m.config.Store.Read(ctx)
	return err
}

// WithholdRenewals lets the node's lease expire until resume is called, so that the other members remove it. That is the only way out
// of the view for a node that cannot write to the store. The node keeps voting. To the protocol, its renewals are merely lost.
func (m *Membership) WithholdRenewals() (resume func()) {
	m.peers.withholding.Store(true)
	return func() { m.peers.withholding.Store(false) }
}

// Obstacle returns the reason why this node cannot reach the members or is not being
// admitted. It returns nil if no reason is known or the node is a member.
func (m *Membership) Obstacle() error {
	m.mu.Lock()
	reached := m.met != ""
	m.mu.Unlock()
	switch o := m.peers.obstacle.Load(); {
	case m.current.Load().view != nil:
		return nil
	case o != nil && (o.address != m.peers.address || !reached): // see dismissConflicts
		return errors.New(o.why)
	case reached && !m.peers.aside.Load():
		return errors.New("membership: members have responded but not admitted this node; check that they can reach the view store")
	}
	return nil
}

// dials reports whether f must use an outgoing connection. A Ping tests that its
// recipient can be dialed, and a Pong proves that its sender can dial.
func dials(f *seatpb.Frame) bool { return f.GetKnock() != nil || f.GetAnswer() != nil }
