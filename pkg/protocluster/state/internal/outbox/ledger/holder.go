package ledger

import "maps"

// A Holder is one member's own account of its places. It creates the member's updates, apart from their Member, Epoch and Limit,
// and numbers them with rising serials. The zero value holds nothing.
//
// To get places, a member sends the update that Ask returns, and passes the answer to Settle. In between, its claims are open.
type Holder struct {
	held       Share  // the places of the attempts that have a grant and have not ended
	lastSerial uint64 // of the last update

	// Only one update at a time has open claims. Both fields are zero if none has.
	openClaims []Claim
	openSerial uint64

	// lastUsedSerial is that of the last update whose grants have led to an attempt. The ledger may take back the start
	// that it has granted to a later one; see [Refund].
	lastUsedSerial uint64
}

// Ask returns an update with the given claims. Any claims that were still open can no longer be used.
func (h *Holder) Ask(claims []Claim) Update {
	h.closeClaims()
	u := h.Report()

	h.openClaims = claims
	h.openSerial = u.Serial
	u.Claims = claims
	return u
}

// Report returns an update without claims. It counts the open ones as held, because they may have been granted.
func (h *Holder) Report() Update {
	h.lastSerial++
	places := make(Share, len(h.held))
	maps.Copy(places, h.held)
	for _, c := range h.openClaims {
		places.Add(c.Key, 1)
	}
	mayUse := max(h.lastUsedSerial, h.openSerial)
	return Update{Serial: h.lastSerial, Places: places, Used: mayUse}
}

// Asked returns the claims that are open.
func (h *Holder) Asked() []Claim { return h.openClaims }

// Settle records the grants for the update with the given serial, or that its outcome is unknown if they are nil. It reports whether the
// grants may be used. Call Free for each one that is OK, once its attempt has ended.
func (h *Holder) Settle(serial uint64, grants []Grant) bool {
	if serial != h.openSerial {
		return false
	}
	claims := h.openClaims
	h.closeClaims()
	if len(grants) != len(claims) {
		return false
	}

	if h.held == nil {
		h.held = make(Share)
	}
	for i, g := range grants {
		if g.OK {
			h.held.Add(claims[i].Key, 1)
			h.lastUsedSerial = serial
		}
	}
	return true
}

func (h *Holder) closeClaims() {
	h.openClaims = nil
	h.openSerial = 0
}

// Free gives up a place.
func (h *Holder) Free(key string) { h.held.Add(key, -1) }
