package sim

import (
	"math/bits"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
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

// owners returns the owner of each identity in v, by rendezvous hashing over the active
// members.
func (w *world) owners(v *sealedview.View) []string {
	if owners, ok := w.placement[v.Stamp]; ok {
		return owners
	}
	owners := make([]string, w.plan.identities)
	for k := range owners {
		best := uint64(0)
		for i := range v.Members {
			m := &v.Members[i]
			if m.State != sealedview.Active {
				continue
			}
			if s := score(m.ID, uint64(k)); owners[k] == "" || s > best {
				owners[k], best = m.ID, s
			}
		}
	}
	w.placement[v.Stamp] = owners
	return owners
}

func score(id string, key uint64) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(id) {
		h = (h ^ uint64(id[i])) * 1099511628211
	}
	return mix(mix(h) ^ key*0x9e3779b97f4a7c15)
}

// mix is the finalizer of SplitMix64.
func mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// place applies a new view's placement. Each identity that moves away is released after a
// random delay.
func (w *world) place(p *process, v *sealedview.View) {
	h := &p.host
	h.view, h.owners, h.own = v, w.owners(v), 0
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
	for k := range w.plan.identities {
		if h.held&^h.own&(1<<k) != 0 {
			w.push(event{at: w.now + w.within(w.plan.drain), kind: releaseIdentity, proc: p.id, from: int32(k), payload: v})
		}
	}
	w.barriers(p)
}

// released releases an identity, unless a later view has assigned it back.
func (w *world) released(p *process, k int) {
	h := &p.host
	if bit := identities(1) << k; h.held&bit != 0 && h.own&bit == 0 {
		h.held &^= bit
		w.note(note{what: noteRelease, proc: p.id, number: uint64(k)})
	}
	w.barriers(p)
}

// barriers reports Released to the node for each member whose identities the host no
// longer holds.
func (w *world) barriers(p *process) {
	h := &p.host
	owed := h.held &^ h.own
	if w.plan.lie == HeldBarriers {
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
			w.step(p, sealedview.Released{View: view.Stamp, To: id})
		}
	}
	if owed == 0 && !h.told[""] && h.view == view && !p.dead {
		h.told[""] = true
		w.step(p, sealedview.Released{View: view.Stamp})
	}
	if h.leaving && !h.drained && h.held == 0 && !p.dead {
		h.drained = true
		w.note(note{what: noteDrained, proc: p.id})
		w.step(p, sealedview.Drained{})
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
func (w *world) activate(p *process, local time.Duration) {
	h := &p.host
	wanted := h.own &^ h.held
	if wanted == 0 || p.dead || !p.node.Serves(local) {
		return
	}
	for ; wanted != 0; wanted &= wanted - 1 {
		k := bits.TrailingZeros32(uint32(wanted))
		if w.mayActivate(p, k) {
			h.held |= 1 << k
			w.note(note{what: noteActivate, proc: p.id, number: uint64(k)})
			w.checker.activated(w, p, k)
			w.dispatch(p, k)
		}
	}
}

// dispatch handles a request for an identity that p holds.
func (w *world) dispatch(p *process, k int) {
	p.host.counter++
	w.checker.dispatched(w, p, k, token{p.host.epochs[k], p.host.counter})
}

// requested sends a request to every process that believes it owns identity k. If the
// plan enables pulls, an owner that is waiting for barriers asks the previous owners
// directly.
func (w *world) requested(k int) {
	defer w.checkAvailability()
	for _, p := range w.running {
		if p == nil || p.paused > w.now {
			continue
		}
		switch h := &p.host; {
		case h.held&(1<<k) != 0 && p.serves(w.now):
			w.dispatch(p, k)
		case h.own&^h.held&(1<<k) != 0 && w.plan.pulls:
			w.askFor(p, k)
		}
	}
}
