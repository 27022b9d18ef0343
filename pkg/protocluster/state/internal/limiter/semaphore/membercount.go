package semaphore

import "maps"

// This file is a member's side of the semaphore. It claims permits, counts its grants, and reports its whole count in each update.

// A MemberCount is one member's own account of its permits. It creates the member's updates, apart from their Member, Epoch and Limit,
// and numbers them with rising serials. The zero value holds nothing.
//
// To get permits, a member sends the update that Claim returns, and passes the answer to ApplyGrants. In between, its claims are open.
type MemberCount struct {
	held       PermitCounts // the permits of the attempts that have a grant and have not ended
	lastSerial uint64       // of the last update

	// Only one update at a time has open claims. Both fields are zero if none has.
	openClaims []Claim
	openSerial uint64

	// lastUsedSerial is that of the last update whose grants have led to an attempt. The semaphore may take back the start
	// that it has granted to a later one; see [StartRefund].
	lastUsedSerial uint64
}

// Claim returns an update with the given claims. Any claims that were still open can no longer be used.
func (h *MemberCount) Claim(claims []Claim) Update {
	h.closeClaims()
	u := h.Report()

	h.openClaims = claims
	h.openSerial = u.Serial
	u.Claims = claims
	return u
}

// Report returns an update without claims. It counts the open ones as held, because they may have been granted.
func (h *MemberCount) Report() Update {
	h.lastSerial++
	permits := make(PermitCounts, len(h.held))
	maps.Copy(permits, h.held)
	for _, c := range h.openClaims {
		permits.Add(c.GroupKey, 1)
	}
	mayUse := max(h.lastUsedSerial, h.openSerial)
	return Update{Serial: h.lastSerial, Permits: permits, LastUsedSerial: mayUse}
}

// OpenClaims returns the claims that are open.
func (h *MemberCount) OpenClaims() []Claim { return h.openClaims }

// ApplyGrants records the grants for the update with the given serial, or that its outcome is unknown if they are nil. It reports whether
// the grants may be used. Call Free for each one that is OK, once its attempt has ended.
func (h *MemberCount) ApplyGrants(serial uint64, grants []Grant) bool {
	if serial != h.openSerial {
		return false
	}
	claims := h.openClaims
	h.closeClaims()
	if len(grants) != len(claims) {
		return false
	}

	if h.held == nil {
		h.held = make(PermitCounts)
	}
	for i, g := range grants {
		if g.OK {
			h.held.Add(claims[i].GroupKey, 1)
			h.lastUsedSerial = serial
		}
	}
	return true
}

func (h *MemberCount) closeClaims() {
	h.openClaims = nil
	h.openSerial = 0
}

// Free gives up a permit.
func (h *MemberCount) Free(key string) { h.held.Add(key, -1) }
