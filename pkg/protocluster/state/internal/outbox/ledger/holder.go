package ledger

import "maps"

// A Holder is one member's own account of its places. It creates the member's updates, apart from their Member, Epoch and Limit.
// The zero value holds nothing.
type Holder struct {
	held   Share   // of the attempts that have a grant and have not ended
	asked  []Claim // those of the last Ask, until it is settled
	asking uint64  // the serial of that update, or zero
	used   uint64  // the serial of the last update that has led to an attempt
	serial uint64  // of the last update
}

// Ask returns an update with the given claims. Any earlier claims that are not settled can no longer be used.
func (h *Holder) Ask(claims []Claim) Update {
	h.asked = nil
	h.asking = 0
	u := h.Report()
	h.asked = claims
	h.asking = u.Serial
	u.Claims = claims
	return u
}

// Report returns an update without claims. It counts the unsettled ones as held, because they may have been granted.
func (h *Holder) Report() Update {
	h.serial++
	places := make(Share, len(h.held))
	maps.Copy(places, h.held)
	for _, c := range h.asked {
		places.Add(c.Key, 1)
	}
	return Update{Holding: Holding{Serial: h.serial, Places: places}, Used: max(h.used, h.asking)}
}

// Asked returns the claims that are not settled.
func (h *Holder) Asked() []Claim { return h.asked }

// Settle records the grants for the update with the given serial, or that its outcome is unknown if they are nil. It reports whether the
// grants may be used. Call Free for each one that is OK, once its attempt has ended.
func (h *Holder) Settle(serial uint64, grants []Grant) bool {
	if serial != h.asking {
		return false
	}
	claims := h.asked
	h.asked = nil
	h.asking = 0
	if len(grants) != len(claims) {
		return false
	}
	if h.held == nil {
		h.held = make(Share)
	}
	for i, g := range grants {
		if g.OK {
			h.held.Add(claims[i].Key, 1)
			h.used = serial
		}
	}
	return true
}

// Free gives up a place.
func (h *Holder) Free(key string) { h.held.Add(key, -1) }
