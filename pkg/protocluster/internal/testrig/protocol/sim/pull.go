package sim

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// pull asks a previous owner to release one identity ahead of its barrier, or answers
// that the identity is not held.
type pull struct {
	view     sealedview.Stamp // the requester's installed view
	identity int
	answer   bool
}

// askFor sends a pull for identity k to each member whose barrier is missing.
func (c *cluster) askFor(p *process, k int) {
	pending, assigned := p.node.PendingReleases(p.clock.local(c.now), c.placement.ownerOf(k))
	if !assigned {
		return
	}
	for _, id := range pending {
		if !p.host.answers[id].has(k) {
			c.net.carry(p, c.procs.byID[id], pull{view: p.host.view.Stamp, identity: k})
		}
	}
}

// pulled handles a pull or its answer. Both are ignored unless the views match.
func (c *cluster) pulled(p, from *process, m pull) {
	h := &p.host
	if h.view == nil || h.view.Stamp != m.view {
		return
	}
	if m.answer {
		c.trace.add(note{what: notePulled, proc: p.id, from: from.id, number: uint64(m.identity)})
		h.answers[from.self.ID] = h.answers[from.self.ID].with(m.identity)
		h.answered = h.answered.with(m.identity)
		c.activate(p, p.clock.local(c.now))
		return
	}
	if c.plan.lie != HeldPulls {
		c.release(p, m.identity)
	}
	if !p.dead && h.view.Stamp == m.view && (!h.active.has(m.identity) || c.plan.lie == HeldPulls) {
		m.answer = true
		c.net.carry(p, from, m)
	}
}

// mayActivate reports whether every previous owner of identity k has sent a barrier or an
// answer.
func (c *cluster) mayActivate(p *process, k int) bool {
	local, h := p.clock.local(c.now), &p.host
	if !h.answered.has(k) {
		return p.node.MayActivate(local, c.placement.ownerOf(k))
	}
	pending, assigned := p.node.PendingReleases(local, c.placement.ownerOf(k))
	return assigned && !slices.ContainsFunc(pending, func(id string) bool { return !h.answers[id].has(k) })
}
