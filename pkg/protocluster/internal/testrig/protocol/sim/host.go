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
	epochs  [maxIdentities]uint64 // by identity, the last view that assigned it here
	counter uint64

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

// drop discards all activations, as after a crash or an eviction.
func (h *host) drop() { h.active, h.assigned = 0, 0 }

// applyView applies a new view's placement. Each identity that moves away is released after a random delay.
func (c *cluster) applyView(p *process, v *sealedview.View) {
	h := &p.host
	h.view = v
	h.owners = c.placement.owners(v)
	h.assigned = 0
	for k, owner := range h.owners {
		if owner == p.self.ID {
			h.assigned = h.assigned.with(k)
			h.epochs[k] = v.Epoch
		}
	}
	self, _ := v.Member(p.self.ID)
	h.leaving = self.State == sealedview.Leaving
	clear(h.barrierSent)
	clear(h.answers)
	h.answered = 0

	for k := range h.unreleased().all() {
		at := c.now + c.within(c.plan.drain)
		c.push(event{at: at, kind: releaseIdentity, proc: p.id, from: int32(k), payload: v})
	}
	c.reportReleases(p)
}

// release releases identity k, unless a later view has assigned it back.
func (c *cluster) release(p *process, k int) {
	h := &p.host
	if h.unreleased().has(k) {
		h.active = h.active.without(k)
		c.trace.add(note{what: noteRelease, proc: p.id, number: uint64(k)})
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
	for k := range set.all() {
		if h.owners[k] == member {
			return true
		}
	}
	return false
}

// activate activates every identity that the node allows, as if requests were always waiting. The argument local is p's own time.
func (c *cluster) activate(p *process, local time.Duration) {
	h := &p.host
	if h.wanted().empty() || p.dead || !p.node.Leased(local) {
		return
	}
	for k := range h.wanted().all() {
		if c.mayActivate(p, k) {
			h.active = h.active.with(k)
			c.trace.add(note{what: noteActivate, proc: p.id, number: uint64(k)})
			c.checker.activated(p, k)
			c.dispatch(p, k)
		}
	}
}

// dispatch handles a request for an identity that is active on p.
func (c *cluster) dispatch(p *process, k int) {
	p.host.counter++
	c.checker.dispatched(p, k, token{p.host.epochs[k], p.host.counter})
}

// request sends a request to every process that believes it owns identity k. If the
// plan enables pulls, an owner that is waiting for barriers asks the previous owners
// directly.
func (c *cluster) request(k int) {
	defer c.checker.checkAvailability()
	for _, p := range c.procs.running {
		if p == nil || p.paused > c.now { // the machine is down, or the process is paused
			continue
		}
		switch {
		case p.host.active.has(k) && p.serves(c.now):
			c.dispatch(p, k)
		case p.host.wanted().has(k) && c.plan.pulls:
			c.askFor(p, k)
		}
	}
}
