package sim

import (
	"math/bits"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// identities is a bit set of identities, which are small integers.
type identities uint32

const maxIdentities = 32

// host holds the activations of a process.
type host struct {
	held    identities // currently active
	own     identities // assigned to this member by the installed view
	view    *sealedview.View
	owners  []string
	counter uint64                // fencing token counter
	epochs  [maxIdentities]uint64 // fencing token epochs: the last view that assigned each identity here
	answers map[string]identities // per member, the identities for which it has answered a pull in this view
	pulls   identities            // identities with at least one such answer
	told    map[string]bool       // recipients of barriers in this view; "" means all
	leaving bool                  // the view marks this member as leaving
	drained bool                  // Drained has been reported
}

func (h *host) drop() { h.held, h.own = 0, 0 }

// place applies a new view's placement. Each identity that moves away is released after a
// random delay.
func (c *cluster) place(p *process, v *sealedview.View) {
	h := &p.host
	h.view, h.owners, h.own = v, c.placement.owners(v), 0
	for k, owner := range h.owners {
		if owner == p.self.ID {
			h.own |= 1 << k
			h.epochs[k] = v.Epoch
		}
	}
	self, _ := v.Member(p.self.ID)
	h.leaving = self.State == sealedview.Leaving
	h.pulls = 0
	clear(h.answers)
	clear(h.told)
	for k := range c.plan.identities {
		if h.held&^h.own&(1<<k) != 0 {
			c.push(event{at: c.now + c.within(c.plan.drain), kind: releaseIdentity, proc: p.id, from: int32(k), payload: v})
		}
	}
	c.barriers(p)
}

// released releases an identity, unless a later view has assigned it back.
func (c *cluster) released(p *process, k int) {
	h := &p.host
	if bit := identities(1) << k; h.held&bit != 0 && h.own&bit == 0 {
		h.held &^= bit
		c.trace.add(note{what: noteRelease, proc: p.id, number: uint64(k)})
	}
	c.barriers(p)
}

// barriers reports Released to the node for each member whose identities the host no
// longer holds.
func (c *cluster) barriers(p *process) {
	h := &p.host
	owed := h.held &^ h.own
	if c.plan.lie == HeldBarriers {
		owed = 0
	}
	view := h.view
	for i := range view.Members {
		id := view.Members[i].ID
		if owed == 0 || h.view != view || p.dead {
			break
		}
		if !h.told[id] && id != p.self.ID && !h.owes(owed, id) {
			h.told[id] = true
			c.step(p, sealedview.Released{View: view.Stamp, To: id})
		}
	}
	if owed == 0 && !h.told[""] && h.view == view && !p.dead {
		h.told[""] = true
		c.step(p, sealedview.Released{View: view.Stamp})
	}
	if h.leaving && !h.drained && h.held == 0 && !p.dead {
		h.drained = true
		c.trace.add(note{what: noteDrained, proc: p.id})
		c.step(p, sealedview.Drained{})
	}
}

// owes reports whether any identity in owed belongs to member.
func (h *host) owes(owed identities, member string) bool {
	for ; owed != 0; owed &= owed - 1 {
		if h.owners[bits.TrailingZeros32(uint32(owed))] == member {
			return true
		}
	}
	return false
}

// activate activates every identity that the node allows, as if requests were always
// waiting.
func (c *cluster) activate(p *process, local time.Duration) {
	h := &p.host
	wanted := h.own &^ h.held
	if wanted == 0 || p.dead || !p.node.Leased(local) {
		return
	}
	for ; wanted != 0; wanted &= wanted - 1 {
		k := bits.TrailingZeros32(uint32(wanted))
		if c.mayActivate(p, k) {
			h.held |= 1 << k
			c.trace.add(note{what: noteActivate, proc: p.id, number: uint64(k)})
			c.checker.activated(p, k)
			c.dispatch(p, k)
		}
	}
}

// dispatch handles a request for an identity that p holds.
func (c *cluster) dispatch(p *process, k int) {
	p.host.counter++
	c.checker.dispatched(p, k, token{p.host.epochs[k], p.host.counter})
}

// requested sends a request to every process that believes it owns identity k. If the
// plan enables pulls, an owner that is waiting for barriers asks the previous owners
// directly.
func (c *cluster) requested(k int) {
	defer c.checker.checkAvailability()
	for _, p := range c.procs.running {
		if p == nil || p.paused > c.now {
			continue
		}
		switch h := &p.host; {
		case h.held&(1<<k) != 0 && p.serves(c.now):
			c.dispatch(p, k)
		case h.own&^h.held&(1<<k) != 0 && c.plan.pulls:
			c.askFor(p, k)
		}
	}
}
