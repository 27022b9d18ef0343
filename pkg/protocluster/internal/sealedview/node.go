package sealedview

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Config configures a Node.
type Config struct {
	Self    Member
	Cluster string        // the cluster ID to use in that case
	Params  Params        // must be the same on all nodes
	Started uint64        // Unix milliseconds when the node's clock read 0; may be inaccurate
	Stagger time.Duration // delay between monitors that could make the same view change
}

// Node is one member's protocol state machine. It has no I/O, clocks or goroutines. The
// driver must timestamp every event with the same monotonic clock, perform the effects in
// order, and deliver a Tick at Next. A Node is not safe for concurrent use.
type Node struct {
	config  Config
	p       *Params
	evicted bool

	stepState
	viewState
	leaseState
	peerState
	removalState

	record        record
	joiners       map[string]*joiner
	ended         ended
	leave         leaving
	overrideState overrideState
}

// stepState holds the timing and output of the current Step.
type stepState struct {
	now    time.Duration
	wake   time.Duration // when the next Tick is due
	doubt  time.Duration // the node was late, and suspects no peer until this time
	out    []Effect
	warned string // the last warning, to suppress repeats
}

// viewState holds the installed view and the state tied to it.
type viewState struct {
	view  *View         // nil until the node is a member
	made  time.Duration // when the view was installed; it was written no later than this
	voter Voter
	gate  *Gate
	moved []string // previous voters known to have left the previous view
}

// leaseState holds the node's own lease and its renewal state.
type leaseState struct {
	lease     Lease
	seq       uint64
	sent      [8]renewal // recent renewals, indexed by seq
	renewAt   time.Duration
	leasing   bool          // the node had a lease at the last check
	gained    time.Duration // when leasing became true
	served    time.Duration // when leasing was last true, or the view was installed
	steady    bool          // the last renewal was in the steady state
	inherited time.Duration // when the last lease from an earlier view would have expired
}

// peerState describes the members of the installed view and this node's role.
type peerState struct {
	peers    map[string]*peer // the other members
	others   []*peer          // the same peers, in view order
	monitors []*peer          // the peers that are monitors
	rank     int              // this node's index in the view
	isMonitor,
	isVoter bool
}

// removalState tracks the removals in progress.
type removalState struct {
	removals []*removal
	asked    time.Duration            // when this node last sent Exclude requests
	heardOf  time.Duration            // when this node last received one
	excluded map[string]time.Duration // members that the store excludes in this view, and when that was first seen
}

// renewal records a sent Renew.
type renewal struct {
	seq uint64
	at  time.Duration
}

// NewNode returns a Node that has not joined a cluster yet.
func NewNode(config Config) *Node {
	n := &Node{
		config:  config,
		joiners: make(map[string]*joiner),
		ended:   ended{ids: make(map[string]bool), news: never, asked: never},
		record:  record{wanted: true, contact: never},
	}
	n.excluded = make(map[string]time.Duration)
	n.wake = maxTime
	n.config.Self.State = Active
	n.p = &n.config.Params
	n.gate = newGate(config.Self.ID, n.p)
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
	return Past{n.config.Self.ID, n.view.Stamp}
}

// Serves reports whether the node may dispatch messages at now.
func (n *Node) Serves(now time.Duration) bool { return now < n.Until() }

// Until returns when Serves will become false unless the lease is renewed.
func (n *Node) Until() time.Duration {
	if n.leave == drained {
		return never
	}
	return n.leasedUntil()
}

// leasedUntil returns when the lease expires. A drained node does not serve, but still
// needs its lease to change the view.
func (n *Node) leasedUntil() time.Duration {
	switch {
	case n.evicted || n.view == nil:
		return never
	case !n.p.keeps(leaseCheck):
		return maxTime
	}
	return n.lease.Until(n.p)
}

func (n *Node) leased() bool { return n.now < n.leasedUntil() }

// MayActivate reports whether an identity may be activated here at now. owner returns the
// member to which a view assigns the identity. The result is valid only until the next
// Step.
func (n *Node) MayActivate(now time.Duration, owner func(*View) string) bool {
	return n.Serves(now) && n.gate.Open(owner)
}

// Owing reports what an activation is waiting for. mine is true if the node has a lease
// at now and the installed view assigns the identity to it. members lists the missing
// barriers. MayActivate is equivalent to mine && len(members) == 0.
//
// Instead of waiting for barriers, the host may ask these members about the one identity.
// A member's answer substitutes for its barrier if it states that the member has
// installed exactly this view, does not hold the identity, and will not activate it under
// an older view. The answer is valid while that view remains installed here. With answers
// from all of them, the host must call Owing again. If it returns mine for the same view
// and no additional members, the host may activate the identity before the next Step.
func (n *Node) Owing(now time.Duration, owner func(*View) string) (members []string, mine bool) {
	if !n.Serves(now) {
		return nil, false
	}
	return n.gate.Owing(owner)
}

// Promise returns when this voter's grants to member expire, and whether it excludes
// member in the installed view. The result is informational only.
func (n *Node) Promise(member string) (until time.Duration, excluded bool) {
	return n.voter.until[member], n.voter.excluded[member]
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
		n.doubt = n.now + n.p.doubt()
	}
	if n.take(e) || n.now >= n.wake || n.wake == maxTime {
		n.runDueWork()
	}
	n.readIfNeeded()
	return n.out
}

// take handles an event and reports whether it may have made other work due.
func (n *Node) take(e Event) bool {
	switch e := e.(type) {
	case Received:
		return n.receive(e.From, e.Message)
	case Read:
		n.read(e)
	case Seen:
		n.record.wanted = n.record.wanted || n.news(e)
	case Wrote:
		n.wrote(e)
	case Released:
		n.release(e)
	case Slept:
		n.slept(e.For)
	case Ended:
		n.recordExited(e.Members)
	case Leave:
		n.leave = max(n.leave, wantsToLeave)
	case Drained:
		n.drained()
	}
	return true
}

// runDueWork performs all work that is due.
func (n *Node) runDueWork() {
	if n.evicted {
		return
	}
	n.inquire()
	if n.view == nil {
		n.ask()
	} else {
		n.checkLease()
		n.renew()
		n.repeatBarriers()
		n.removeExited()
		n.detectFailures()
		n.remove()
		n.admit()
		n.depart()
		n.unlock()
	}
	n.override()
	n.wake = max(n.next(), n.now+time.Millisecond)
}

// next returns when work will next be due.
func (n *Node) next() time.Duration {
	next := n.renewAt
	switch {
	case len(n.removals) > 0 || n.isMonitor && len(n.dead()) > 0:
		next = min(next, n.now+n.p.Renew/50)
	case len(n.joiners) > 0 || n.leave != staying || n.view == nil || n.hasBarriers():
		next = min(next, n.now+n.p.Renew/10)
	}
	if n.record.wanted && !n.busy() {
		next = min(next, n.record.retry)
	}
	if n.isMonitor {
		next = min(next, n.nextSuspicion())
	}
	return next
}

func (n *Node) do(e Effect) { n.out = append(n.out, e) }

// warn emits a warning unless it repeats the previous one.
func (n *Node) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); text != n.warned {
		n.warned = text
		n.do(Warn{text})
	}
}

// install installs a newer view.
func (n *Node) install(v *View) {
	if n.view != nil && v.Epoch <= n.view.Epoch {
		n.do(Violated{fmt.Sprintf("attempted to install epoch %d after epoch %d", v.Epoch, n.view.Epoch)})
		return
	}
	if !v.Has(n.config.Self.ID) {
		n.evict(v)
		return
	}
	if n.inherited = max(n.inherited, n.leasedUntil()); n.leased() {
		n.record.rolledBack = false // the node had a lease, so the other members follow this view too
	}
	n.view, n.made = v, n.now
	n.voter.Install(n.p, v.Stamp)
	n.voter.Forget(n.now)
	n.lease = newLease(v)
	n.gate.install(v)
	n.rebuildPeers(v)
	n.seal()
	n.sent = [8]renewal{}
	n.leasing, n.served, n.renewAt = false, n.now, n.now
	n.removals, n.asked, n.heardOf = nil, never, never
	clear(n.excluded)
	maps.DeleteFunc(n.ended.ids, func(id string, _ bool) bool { return !v.concerns(id) })
	n.do(Installed{v})
}

// evict ends this incarnation. It notifies v's monitors, which may need its vote to seal
// v. It does not if v is a fork, because its vote then belongs to the other branch.
func (n *Node) evict(v *View) {
	n.evicted = true
	n.do(Evicted{v})
	if n.view != nil && !v.follows(n.view) {
		return
	}
	for i := range v.Members[:min(len(v.Members), maxMonitors)] {
		n.do(Send{&v.Members[i], Push{v}})
	}
}

// seal starts counting the previous view's voters that have installed this view. A
// majority seals it, because those voters no longer grant leases in the previous view and
// reject any other successor of it.
func (n *Node) seal() {
	n.moved = n.moved[:0]
	if len(n.view.Previous) == 0 {
		n.lease.Seal(n.now)
	}
	n.hasMoved(n.config.Self.ID)
	n.hasMoved(StoreVoter) // the store already holds the view
}

// hasMoved records that a node has installed this view, or will never install another
// successor of the previous view.
func (n *Node) hasMoved(id string) {
	if n.lease.Sealed() || !slices.Contains(n.view.Previous, id) || slices.Contains(n.moved, id) {
		return
	}
	if n.moved = append(n.moved, id); len(n.moved) >= Quorum(len(n.view.Previous)) {
		n.lease.Seal(n.now)
	}
}

// checkLease updates the state that depends on whether the node has a lease.
func (n *Node) checkLease() {
	if n.now >= n.made+n.p.Outlast(n.p.Store) {
		n.lease.Seal(n.now) // every confirmation of the previous view has expired
	}
	n.haveMoved()
	leasing := n.leased()
	if leasing && !n.leasing {
		n.gained, n.warned = n.now, ""
	}
	if leasing {
		n.served = n.now
		n.overrideState.attempts = 0
	}
	if !leasing && n.now-n.served > n.p.Settle {
		n.lease.Renounce(n.now - n.p.Term())
	}
	n.leasing = leasing
}

// slept invalidates the grants received before a suspension and corrects the node's
// estimate of the wall clock.
func (n *Node) slept(d time.Duration) {
	n.config.Started += uint64(max(0, d.Milliseconds()))
	n.doubt = n.now + n.p.doubt()
	n.record.contact, n.record.dated = never, n.busy()
	if n.view == nil {
		return
	}
	sealed := n.lease.sealed
	n.lease = newLease(n.view)
	n.lease.sealed = sealed
	n.sent = [8]renewal{}
	n.renewAt, n.inherited = n.now, never
}

// millis returns the estimated wall clock time in Unix milliseconds. It is capped so that
// a clock set far in the future cannot exhaust the epochs.
func (n *Node) millis() uint64 {
	return min(n.config.Started, 1<<50) + uint64(n.now.Milliseconds())
}
