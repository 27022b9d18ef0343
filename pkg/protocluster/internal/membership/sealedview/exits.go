package sealedview

import (
	"slices"
	"time"
)

// exits tracks the members whose processes have provably exited. Such a member can never
// serve or grant again, so there is no need to wait for it.
type exits struct {
	ids       map[string]bool
	lastAdded time.Duration // when an ID was last added
	lastAsked time.Duration // when the host was last asked
}

// recordExited records exited members, ignoring IDs that are irrelevant to the installed and
// stored views.
func (t *peerTable) recordExited(ids []string, stored *View) {
	matters := func(v *View, id string) bool { return v != nil && v.concerns(id) }
	for _, id := range ids {
		if id != t.self && !t.exits.ids[id] && (matters(t.view, id) || matters(stored, id)) {
			t.exits.ids[id], t.exits.lastAdded = true, t.now
		}
	}
}

// concerns reports whether id is a member of v or counts toward sealing it.
func (v *View) concerns(id string) bool { return v.Has(id) || slices.Contains(v.Previous, id) }

// checkExits asks the host whether members have exited. A joining node asks about every
// member of the stored view, and a member asks about silent peers. Non-monitors do not
// exchange messages with each other, so they ask only when a monitor is silent.
func (t *peerTable) checkExits(stored *View) {
	if t.now-t.exits.lastAsked < t.params.Renew {
		return
	}
	var missing []*Member
	ask := func(m *Member) {
		if m.Process != "" && !t.exits.ids[m.ID] {
			missing = append(missing, m)
		}
	}
	switch {
	case t.view != nil:
		seemsGone := func(p *peer) bool { return t.silent(p) >= 2*t.params.Renew }
		candidates := t.others
		if !t.isMonitor && !slices.ContainsFunc(t.monitors, seemsGone) {
			candidates = nil
		}
		for _, p := range candidates {
			if seemsGone(p) {
				ask(p.Member)
			}
		}
	case stored != nil:
		for i := range stored.Members {
			ask(&stored.Members[i])
		}
	}
	if len(missing) > 0 {
		t.exits.lastAsked = t.now
		t.emit(CheckExit{missing})
	}
}

// exited returns the members of the installed view that have exited.
func (t *peerTable) exited() []string {
	if len(t.exits.ids) == 0 {
		return nil // the common case
	}
	var gone []string
	for _, p := range t.others {
		if t.exits.ids[p.ID] {
			gone = append(gone, p.ID)
		}
	}
	return gone
}
