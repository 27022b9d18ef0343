package sim

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// host is the simulated application of one process. It does for the process's sealedview.Node what package cluster does for a real one:
// it activates the identities that a view assigns to it, releases those that move away, and reports when it has.
type host struct {
	view     *sealedview.View // the installed view
	owners   []string         // by identity, the member to which the view assigns it
	assigned identities       // those that it assigns to this member
	active   identities       // those that are running here

	// A fencing token consists of an identity's epoch and the counter.
	epochs       [maxIdentities]uint64 // by identity, the last view that assigned it here
	tokenCounter uint64

	// These are reset in each view. A pull asks a previous owner to release one identity; see pull.go.
	barrierSent map[string]bool       // by recipient, or allMembers
	answers     map[string]identities // by member, the identities for which it has answered a pull
	answered    identities            // those with at least one answer

	leaving bool // the view marks this member as leaving
	drained bool // the host has reported that it is leaving and has no activations
}

// allMembers is the recipient of a barrier that covers every member.
const allMembers = ""

// unreleased returns the identities that are still running here, although they have moved away.
func (h *host) unreleased() identities { return h.active.minus(h.assigned) }

// wanted returns the identities that belong here, but are not running yet.
func (h *host) wanted() identities { return h.assigned.minus(h.active) }

// discardActivations discards all activations, as after a crash or an eviction.
func (h *host) discardActivations() { h.active, h.assigned = 0, 0 }

// applyView applies a new view's placement. Each identity that moves away is released after a random delay.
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

	for identity := range h.unreleased().all() {
		at := c.now + c.within(c.plan.drain)
		c.push(event{at: at, kind: releaseIdentity, proc: p.id, from: int32(identity), payload: view})
	}
	c.reportReleases(p)
}

// release releases identity k, unless a later view has assigned it back.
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
	if c.plan.lie == HeldBarriers { // a deliberate bug, which the checker must find
		unreleased = 0
	}

	if unreleased.empty() {
		c.sendBarrier(p, h.view, allMembers)
	} else {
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

// sendBarrier lets the node send a member its barrier for view, at most once. An earlier step may have replaced that view.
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

// activate activates every identity that the node allows, as if requests were always waiting. The argument local is p's own time.
func (c *cluster) activate(p *process, localTime time.Duration) {
	h := &p.host
	if h.wanted().empty() || p.dead || !p.node.Leased(localTime) {
		return
	}
	for identity := range h.wanted().all() {
		if c.mayActivate(p, identity) {
			h.active = h.active.with(identity)
			c.trace.add(note{what: noteActivate, proc: p.id, number: uint64(identity)})
			c.checker.activated(p, identity)
			c.dispatch(p, identity)
		}
	}
}

// dispatch handles a request for an identity that is active on p.
func (c *cluster) dispatch(p *process, identity int) {
	p.host.tokenCounter++
	c.checker.dispatched(p, identity, token{p.host.epochs[identity], p.host.tokenCounter})
}

// request sends a request to every process that believes it owns identity k. If the
// plan enables pulls, an owner that is waiting for barriers asks the previous owners
// directly.
func (c *cluster) request(identity int) {
	defer c.checker.checkAvailability()
	for _, p := range c.procs.running {
		if p == nil || p.paused > c.now { // the machine is down, or the process is paused
			continue
		}
		switch {
		case p.host.active.has(identity) && p.serves(c.now):
			c.dispatch(p, identity)
		case p.host.wanted().has(identity) && c.plan.pulls:
			c.askFor(p, identity)
		}
	}
}
