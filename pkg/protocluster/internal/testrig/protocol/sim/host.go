package sim

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// A host is the simulated application of one process. A sealedview.Node only says what is allowed, and the host acts on that, as package
// cluster does in a real process. When the node installs a view:
//
//  1. applyView works out which identities the view assigns to this process.
//  2. Each running identity that has moved away is released after a random delay, which stands for the time that an actor takes to stop.
//  3. reportReleases lets the node send barriers. A barrier tells another member that this one no longer runs any of its identities.
//  4. activate starts each assigned identity as soon as the node allows it.
//
// The checker sees every activation and every request, and verifies that no two processes serve an identity at once.
//
// An identity is just a small integer here, and the type identities is a set of them. Most of the functions are methods of cluster,
// which is the whole simulation, and take the process as an argument. They pass events to its node with cluster.step.
type host struct {
	view     *sealedview.View // the installed view
	owners   []string         // for each identity, the ID of the member to which the view assigns it
	assigned identities       // those that it assigns to this member
	active   identities       // those that are running here

	// A request's fencing token consists of its identity's epoch, and the counter.
	epochs       [maxIdentities]uint64 // for each identity, the epoch of the last view that assigned it here
	tokenCounter uint64                // incremented for each request

	// These are reset in each view. A pull is a request to a previous owner to release one identity ahead of its barrier; see pull.go.
	barrierSent map[string]bool       // by the recipient's ID, or allMembers
	answers     map[string]identities // by member, the identities for which it has answered a pull
	answered    identities            // the identities with at least one such answer

	leaving bool // the view marks this member as leaving
	drained bool // the host has told the node that it has no activations left, so that the node may leave
}

// allMembers is the recipient of a barrier that covers every member.
const allMembers = ""

// unreleased returns the identities that are still running here, although they have moved away.
func (h *host) unreleased() identities { return h.active.minus(h.assigned) }

// wanted returns the identities that belong here, but are not running yet.
func (h *host) wanted() identities { return h.assigned.minus(h.active) }

// discardActivations ends all activations at once, as when the process crashes or is removed from the view.
func (h *host) discardActivations() { h.active, h.assigned = 0, 0 }

// applyView is called when the node of p has installed a view.
func (c *cluster) applyView(p *process, view *sealedview.View) {
	h := &p.host
	h.view = view
	h.owners = c.placement.owners(view)
	h.assigned = 0
	for identity, owner := range h.owners {
		if owner == p.self.ID {
			h.assigned = h.assigned.with(identity)
			h.epochs[identity] = view.Epoch
		}
	}

	self, _ := view.Member(p.self.ID)
	h.leaving = self.State == sealedview.Leaving
	clear(h.barrierSent)
	clear(h.answers)
	h.answered = 0

	// Schedule a call of release for each identity that has moved away. Such an event carries the identity in its field from.
	for identity := range h.unreleased().all() {
		at := c.now + c.within(c.plan.drain) // a random delay below the run's limit
		c.push(event{at: at, kind: releaseIdentity, proc: p.id, from: int32(identity), payload: view})
	}
	c.reportReleases(p)
}

// release stops an identity that has moved away, unless a later view has assigned it back.
func (c *cluster) release(p *process, identity int) {
	h := &p.host
	if h.unreleased().has(identity) {
		h.active = h.active.without(identity)
		c.trace.add(note{what: noteRelease, proc: p.id, number: uint64(identity)})
	}
	c.reportReleases(p)
}

// reportReleases tells the node which barriers it may send, and whether a leaving host has no activations left.
func (c *cluster) reportReleases(p *process) {
	h := &p.host
	unreleased := h.unreleased()
	if c.plan.lie == HeldBarriers { // a test has asked for a deliberate bug, which the checker must find: barriers are sent too early
		unreleased = 0
	}

	if unreleased.empty() {
		c.sendBarrier(p, h.view, allMembers)
	} else {
		// A member need not wait for the identities that move to others.
		view := h.view
		for i := range view.Members {
			if id := view.Members[i].ID; id != p.self.ID && !h.assignsAny(unreleased, id) {
				c.sendBarrier(p, view, id)
			}
		}
	}

	if h.leaving && h.active.empty() && !h.drained && !p.dead {
		h.drained = true
		c.trace.add(note{what: noteDrained, proc: p.id})
		c.step(p, sealedview.Drained{})
	}
}

// sendBarrier lets the node send its barrier for view to a member, at most once. Each call of c.step may install a newer view or end the
// process, so it checks that the barrier is still valid.
func (c *cluster) sendBarrier(p *process, view *sealedview.View, to string) {
	h := &p.host
	if p.dead || h.view != view || h.barrierSent[to] {
		return
	}
	h.barrierSent[to] = true
	c.step(p, sealedview.Released{View: view.Stamp, To: to})
}

// assignsAny reports whether the installed view assigns any identity in the set to member.
func (h *host) assignsAny(set identities, member string) bool {
	for identity := range set.all() {
		if h.owners[identity] == member {
			return true
		}
	}
	return false
}

// activate starts every assigned identity that the node allows, as if a request were always waiting for each. It is called after each
// event of the node. localTime is the reading of p's own clock.
func (c *cluster) activate(p *process, localTime time.Duration) {
	h := &p.host
	if h.wanted().empty() || p.dead || !p.node.Leased(localTime) {
		return
	}

	for identity := range h.wanted().all() {
		if c.mayActivate(p, identity) { // each previous owner has sent a barrier, or has answered a pull
			h.active = h.active.with(identity)
			c.trace.add(note{what: noteActivate, proc: p.id, number: uint64(identity)})
			c.checker.activated(p, identity)
			c.dispatch(p, identity)
		}
	}
}

// dispatch handles a request for an identity that is active on p, and shows it to the checker with its fencing token.
func (c *cluster) dispatch(p *process, identity int) {
	p.host.tokenCounter++
	c.checker.dispatched(p, identity, token{p.host.epochs[identity], p.host.tokenCounter})
}

// request simulates a request for an identity. It goes to every running process, so that the checker notices if two of them serve it.
// If the run uses pulls, an owner that is still waiting for barriers asks the previous owners directly.
func (c *cluster) request(identity int) {
	defer c.checker.checkAvailability()
	for _, p := range c.procs.running {
		if p == nil || p.paused > c.now { // its machine is down, or it is paused until a later time
			continue
		}
		switch {
		case p.host.active.has(identity) && p.serves(c.now): // it runs the identity, and has a lease
			c.dispatch(p, identity)
		case p.host.wanted().has(identity) && c.plan.pulls:
			c.askFor(p, identity)
		}
	}
}
