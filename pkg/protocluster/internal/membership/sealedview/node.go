package sealedview

import (
	"fmt"
	"slices"
	"time"
)

// Config configures a Node.
type Config struct {
	Self    Member
	Cluster string        // the cluster ID to use if this node creates the cluster
	Params  Params        // the timing
	Started uint64        // Unix milliseconds when the node's clock read 0; may be inaccurate
	Stagger time.Duration // delay between monitors that could make the same view change
}

// Node is one member's protocol state machine. It has no I/O, clocks or goroutines. The
// driver must timestamp every event with the same monotonic clock, perform the effects in
// order, and deliver a Tick at Next. A Node is not safe for concurrent use.
type Node struct {
	env
	evicted bool
	voted   Stamp // see Past.Voted
	voter   Voter

	// Each part depends only on parts that are listed before it.
	store     *storeClient
	peers     *peerTable
	barriers  *barrierExchange
	lease     *leaseHolder
	renewer   *renewer
	joiners   *joinQueue
	detector  *failureDetector
	proposer  *proposer
	overrider *overrider
	restorer  *restorer
}

// NewNode returns a Node that has not joined a cluster yet.
func NewNode(config Config) *Node {
	config.Self.State = Active
	n := &Node{config: config, self: config.Self.ID, wake: maxTime}
	en := &n.env
	en.params = &en.config.Params
	n.store = &storeClient{env: en, readWanted: true, lastContact: never}
	n.peers = &peerTable{env: en, exits: exits{ids: make(map[string]bool), lastAdded: never, lastAsked: never}}
	n.barriers = &barrierExchange{env: en, peers: n.peers, handoffs: newHandoffTracker(en.self, en.params)}
	n.lease = &leaseHolder{env: en, store: n.store, peers: n.peers, inherited: never, upToDateAt: never}
	n.renewer = &renewer{env: en, store: n.store, peers: n.peers, lease: n.lease, voter: &n.voter}
	n.joiners = &joinQueue{env: en, peers: n.peers, lease: n.lease, byID: make(map[string]*joiner)}
	n.detector = &failureDetector{env: en, store: n.store, peers: n.peers, lease: n.lease, voter: &n.voter}
	n.proposer = &proposer{env: en, store: n.store, peers: n.peers, lease: n.lease, joiners: n.joiners, detector: n.detector}
	n.overrider = &overrider{env: en, store: n.store, peers: n.peers, lease: n.lease, joiners: n.joiners}
	n.restorer = &restorer{env: en, store: n.store, lease: n.lease}
	return n
}

// View returns the installed view, or nil.
func (n *Node) View() *View { return n.view }

// Evicted reports whether the node has been removed or has left. The process may rejoin
// with a new Node and a new ID.
func (n *Node) Evicted() bool { return n.evicted }

// Past returns the value of Member.Was for the process's next incarnation. It is zero
// unless the node has been removed.
func (n *Node) Past() Past {
	if !n.evicted || n.view == nil {
		return Past{}
	}
	return Past{n.self, n.view.Stamp, n.voted}
}

// LeasedUntil returns when Leased will become false unless the lease is renewed.
func (n *Node) LeasedUntil() time.Duration {
	if n.retired() {
		return never
	}
	return n.lease.expiry()
}

// retired reports whether the node will never host an activation again.
func (n *Node) retired() bool { return n.evicted || n.proposer.leave == drained }

// MayActivate reports whether [Node.PendingReleases] would allow an activation without any wait.
func (n *Node) MayActivate(now time.Duration, owner func(*View) string) bool {
	return n.Leased(now) && n.barriers.handoffs.Open(owner)
}

// Expects is like [Node.PendingReleases], but ignores the lease. It permits no activation, and only shows where one is likely to be.
func (n *Node) Expects(owner func(*View) string) (members []string, assigned bool) {
	return n.barriers.handoffs.PendingReleases(owner)
}

// Promise returns when this voter's grants to member expire, and whether it excludes
// member in the installed view. The result is informational only.
func (n *Node) Promise(member string) (until time.Duration, excluded bool) {
	return n.voter.grantExpiry[member], n.voter.excluded[member]
}

// Confirmation returns the time of the latest view confirmation, that is, when the store was
// last known to hold the installed view. known is false if there is none. The node stops
// serving Params.Fresh after that time. The result is informational only.
func (n *Node) Confirmation() (at time.Duration, known bool) {
	if n.view == nil || n.lease.confirmed == never {
		return 0, false
	}
	return n.lease.confirmed, true
}

// Takeover returns how much longer this joining node must wait before it can override
// the members, or 0 if it is not waiting for an override.
func (n *Node) Takeover(now time.Duration) time.Duration {
	if n.view != nil || n.evicted || n.overrider.intent == "" {
		return 0
	}
	return max(n.overrider.remainingWait()-(now-n.now), 1)
}

// Next returns when the next Tick is due.
func (n *Node) Next() time.Duration {
	if n.wake == maxTime {
		return n.now
	}
	return n.wake
}

// lateTick is how late a Tick must be for the node to conclude that it was paused.
const lateTick = 50 * time.Millisecond

// Step handles an event and returns the effects to perform. The returned slice is valid
// until the next call.
func (n *Node) Step(now time.Duration, e Event) []Effect {
	n.now, n.out = max(now, n.now), n.out[:0]
	if n.evicted {
		return nil
	}
	if n.now-n.wake > lateTick {
		// This node is late, so missing heartbeats may be waiting in its own queues. See
		// Lifeguard (Dadgar, Phillips and Currey, DSN-W 2018).
		n.detector.postpone()
	}
	if n.handle(e) || n.now >= n.wake || n.wake == maxTime {
		n.runDueWork()
	}
	if !n.evicted {
		n.store.readIfNeeded()
	}
	return n.out
}

// handle handles an event and reports whether it may have made other work due.
func (n *Node) handle(e Event) bool {
	switch e := e.(type) {
	case Received:
		return n.receive(e.From, e.Message)
	case Read:
		n.onRead(e)
	case StoreChanged:
		n.store.readWanted = n.store.readWanted || n.store.changed(e.View) || n.joiners.hasNew(e.Joiners)
	case WriteResult:
		n.onWriteResult(e)
	case Released:
		n.barriers.release(e)
	case ClockStopped:
		n.config.Started += uint64(max(0, e.For.Milliseconds())) // correct the estimate of the wall clock
		n.detector.postpone()
		n.store.clockStopped()
		if n.view != nil {
			n.lease.clockStopped()
			n.renewer.restart()
		}
	case Exited:
		n.peers.recordExited(e.Members, n.store.stored)
	case Leave:
		n.proposer.leave = max(n.proposer.leave, wantsToLeave)
	case Drained:
		n.proposer.drained()
	}
	return true
}

// runDueWork performs all work that is due.
func (n *Node) runDueWork() {
	if n.evicted {
		return
	}
	n.peers.checkExits(n.store.stored)
	if n.view == nil {
		n.renewer.askToJoin()
	} else {
		n.lease.check()
		n.renewer.renew()
		n.barriers.retransmit()
		n.proposer.removeExited()
		n.detector.detectFailures()
		n.proposer.removeAccused()
		n.proposer.admit()
		n.proposer.depart()
		n.proposer.clearExclusions()
	}
	n.overrider.run(n.proposer.leave == drained)
	n.wake = max(n.next(), n.now+time.Millisecond)
}

// next returns when work will next be due.
func (n *Node) next() time.Duration {
	next := n.renewer.renewAt
	switch {
	case len(n.detector.removals) > 0 || n.peers.isMonitor && len(n.peers.exited()) > 0:
		next = min(next, n.now+n.params.Renew/50)
	case len(n.joiners.byID) > 0 || n.proposer.leave != staying || n.view == nil || n.barriers.pending():
		next = min(next, n.now+n.params.Renew/10)
	}
	if n.store.readWanted && !n.store.busy() {
		next = min(next, n.store.nextReadAt)
	}
	if n.peers.isMonitor {
		next = min(next, n.peers.nextSuspicion())
	}
	return next
}

// install installs a newer view.
func (n *Node) install(v *View) {
	if n.view != nil && v.Epoch <= n.view.Epoch {
		n.emit(Violated{fmt.Sprintf("attempted to install epoch %d after epoch %d", v.Epoch, n.view.Epoch)})
		return
	}
	if !v.Has(n.self) {
		n.evict(v)
		return
	}
	n.lease.retire()
	n.view = v
	n.voter.Install(n.params, v.Stamp)
	n.voter.Forget(n.now)
	n.store.install()
	n.peers.install()
	n.barriers.install()
	n.lease.install()
	n.renewer.restart()
	n.joiners.install()
	n.detector.install()
	n.emit(Installed{v})
}

// evict ends this incarnation. It notifies v's monitors, which may need its vote to seal
// v. It does not if v is a fork, because its vote then belongs to the other branch.
func (n *Node) evict(v *View) {
	n.evicted = true
	n.emit(Evicted{v})
	if n.view != nil && !v.follows(n.view) {
		return
	}

	if slices.Contains(v.Previous, n.self) {
		n.voted = v.Stamp
	}
	for i := range v.Members[:min(len(v.Members), maxMonitors)] {
		n.emit(Send{&v.Members[i], ViewUpdate{v}})
	}
}
