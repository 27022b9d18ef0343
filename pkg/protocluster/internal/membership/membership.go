package membership

import (
	"crypto/rand"
	"slices"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// Membership joins a cluster, renews the node's lease, and rejoins under a new ID if the
// node is removed. Create one with New and call Run. The other methods are safe for
// concurrent use and, except for PingStore, do not block.
type Membership struct {
	lease // first, so that the fields read for every message share a cache line

	config    Config
	tasks     *background.Tasks
	peers     *peers
	store     storage
	current   atomic.Pointer[incarnation]
	encoder   encoder
	announcer announcer
	notifier  notifier
	turn      chan struct{} // the next tick is due earlier than scheduled

	mu    cond // guards the fields below
	phase phase
	nodeState
	departure
	hostLease   hostLease
	leasedUntil time.Duration // node.LeasedUntil after the last step
	stats       Stats         // counters only
}

// nodeState holds the protocol state.
type nodeState struct {
	node    *sealedview.Node
	self    sealedview.Member // the current incarnation
	count   int               // number of IDs used so far
	met     string            // the last sender heard from before node became a member
	writing int               // the view writes of node that are in flight
	slept   time.Duration     // total suspended time since New
	wakeAt  time.Duration     // when the timer goroutine will next wake
}

// departure tracks the progress of leaving.
type departure struct {
	leaving bool // Leave was called
	closing bool // do not wait for the host to drain
	drained bool
	left    bool // the host has been notified of the removal

}

// incarnation is an immutable snapshot of the node's ID and view.
type incarnation struct {
	self string
	view *sealedview.View // nil if the node is not a member
}

// leaving reports whether the view marks this node as leaving.
func (p *incarnation) leaving() bool {
	if p.view == nil {
		return false
	}
	self, ok := p.view.Member(p.self)
	return ok && self.State == sealedview.Leaving
}

// phase is the state of Run.
type phase uint8

const (
	fresh phase = iota
	running
	over
)

// New returns a Membership that is ready to Run, or an error that lists every invalid
// setting in config.
func New(config Config) (*Membership, error) {
	config, err := config.complete()
	if err != nil {
		return nil, err
	}
	m := &Membership{config: config, turn: make(chan struct{}, 1), mu: cond{changed: make(chan struct{})}}
	m.initLease(config.Clock, m.turn)
	m.store.init(&m.config, m.describeTimeLeft)
	m.announcer = announcer{config: &m.config, store: &m.store, wake: make(chan struct{}, 1), mu: &m.mu}
	m.notifier = notifier{config: &m.config, rejoin: m.rejoin, wake: make(chan struct{}, 1), mu: &m.mu}
	m.peers = newPeers(&m.config, m)
	m.newIncarnation()
	return m, nil
}

// newIncarnation creates the state machine for the next incarnation, which has a new ID.
func (m *Membership) newIncarnation() {
	m.count++
	m.met, m.writing = "", 0
	m.self = m.config.Self
	m.self.ID, m.self.State = nthID(m.config.Self.ID, m.count), sealedview.Active
	if m.count > 1 {
		m.self.Was = m.node.Past()
	}
	m.node = sealedview.NewNode(sealedview.Config{
		Self: m.self, Cluster: rand.Text(), Params: m.config.Params,
		Started: max(uint64(max(0, m.zero.Add(m.slept).UnixMilli())), m.config.lastEpoch+1),
		Stagger: m.config.Params.Renew / 5,
	})
	m.current.Store(&incarnation{self: m.self.ID})
	joinRequest := m.self
	m.announcer.set(&joinRequest)
}

// Release is another member's confirmation, for one identity, that it has installed View,
// does not hold the identity, and will not activate it under an older view.
type Release struct {
	View   sealedview.Stamp
	Member string
}

// AcquireResult is the result of [Membership.TryAcquire].
type AcquireResult struct {
	sealedview.Stamp // the installed view, or zero if there is none

	Leased          bool     // the node has a lease in that view, and not only one from an earlier view
	Assigned        bool     // it is leased, and the view assigns the identity to this node
	PendingReleases []string // the previous owners that may still run the identity; ask them, or wait for their barriers

	// Changed is closed when another attempt might have a different result. It is nil if this one was granted.
	Changed <-chan struct{}
}

// Granted reports whether the node may activate the identity.
func (r AcquireResult) Granted() bool { return r.Assigned && len(r.PendingReleases) == 0 }

// TryAcquire calls activate if an identity may be activated on this node now. The function owner returns the member to which a view
// assigns the identity. The function activate registers the activation, and receives the installed view's epoch for its fencing token.
//
// No view is installed until activate returns, so the host is sure to see the activation when it is notified of the next view. For the
// same reason, neither function may block or call the Membership.
//
// Each of releases substitutes for its sender's barrier, for this identity only. No attempt is granted under a view until
// Host.Installed has returned for that view.
func (m *Membership) TryAcquire(owner ownerFunc, activate func(epoch uint64), releases ...Release) AcquireResult {
	result, todo := m.tryAcquire(owner, activate, releases)
	m.do(todo)
	return result
}

type ownerFunc = func(*sealedview.View) string

func (m *Membership) tryAcquire(owner ownerFunc, activate func(epoch uint64), releases []Release) (r AcquireResult, todo followUp) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.suspendPending() {
		todo = m.advance(sealedview.Tick{})
	}
	r.Changed = m.mu.changed
	view := m.current.Load().view
	if view == nil || view != m.notifier.seen {
		return r, todo
	}

	now := m.clock.Now()
	r.Stamp = view.Stamp
	r.Leased = m.node.Leased(now)
	r.PendingReleases, r.Assigned = m.node.PendingReleases(now, owner)

	hasReleased := func(member string) bool { return slices.Contains(releases, Release{view.Stamp, member}) }
	r.PendingReleases = slices.DeleteFunc(r.PendingReleases, hasReleased)
	if r.Granted() {
		r.Changed = nil
		activate(view.Epoch)
	}
	return r, todo
}

// WouldAcquire reports whether [Membership.TryAcquire] with these arguments would be granted if the node had a lease.
func (m *Membership) WouldAcquire(owner ownerFunc, releases ...Release) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	view := m.current.Load().view
	previous, assigned := m.node.Expects(owner)
	isPending := func(member string) bool { return !slices.Contains(releases, Release{view.Stamp, member}) }
	return view != nil && assigned && !slices.ContainsFunc(previous, isPending)
}

// View returns the node's ID and the installed view. If the node is not a member, it
// returns the ID with which the node will join and a nil view. Host.Installed may not
// have been called for the view yet.
func (m *Membership) View() (self string, view *sealedview.View) {
	p := m.current.Load()
	return p.self, p.view
}

// Released records that the host holds nothing that view assigns to the member to (or to
// any other member, if to is ""), and that it will not activate anything under an older
// view. It has no effect unless view is still installed.
func (m *Membership) Released(view sealedview.Stamp, to string) {
	m.step(sealedview.Released{View: view, To: to})
}

// Leave starts a graceful leave. The host receives a view that marks the node as leaving,
// and must call Drained. Run then returns.
func (m *Membership) Leave() {
	m.mu.Lock()
	m.leaving = true
	if m.current.Load().view == nil {
		m.announcer.set(nil)
	}
	m.mu.broadcast()
	m.mu.Unlock()
	m.step(sealedview.Leave{})
}

// Drained records that the host of a leaving node has no activations left.
func (m *Membership) Drained() { m.step(sealedview.Drained{}) }

// Left reports whether the node is out of the view after a call to Leave. It remains valid after Run has returned.
func (m *Membership) Left() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.left || m.leaving && m.node.View() == nil
}

// Takeover returns how much longer a joining node must wait before it can override
// the members, or 0 if it is not waiting for an override.
func (m *Membership) Takeover() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.node.Takeover(m.clock.Now())
}

// Stats returns a snapshot of the membership's state and counters.
func (m *Membership) Stats() Stats {
	m.mu.Lock()
	stats := m.stats
	stats.Lapses, stats.Barred = m.notifier.lapses, m.notifier.barred
	stats.StoreAge = -1
	if at, known := m.node.Confirmation(); known {
		stats.StoreAge = m.clock.Now() - at
	}
	m.mu.Unlock()
	p := m.current.Load()
	stats.Self, stats.Serves = p.self, m.Serves()
	if p.view != nil {
		stats.Epoch, stats.Members = p.view.Epoch, len(p.view.Members)
	}
	m.store.report(&stats)
	m.config.Service.report(&stats)
	m.peers.report(&stats)
	return stats
}
