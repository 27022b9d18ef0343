package sealedview

import (
	"slices"
)

// This file records the barriers that a HandoffTracker receives. Its decisions are in failover.go.

// barrier is the latest barrier from a member.
type barrier struct {
	view  Stamp
	toAll bool
}

func newHandoffTracker(self string, rules *Params) *HandoffTracker {
	return &HandoffTracker{self: self, barriers: make(map[string]barrier), rules: rules}
}

// Barrier records a barrier, which may be for a view that is not installed yet.
func (t *HandoffTracker) Barrier(from string, view Stamp, toAll bool) {
	b := t.barriers[from]
	switch {
	case view == b.view:
		toAll = toAll || b.toAll
	case view.Epoch <= b.view.Epoch:
		return
	}
	t.barriers[from] = barrier{view, toAll}
	if toAll {
		t.prune()
	}
}

// releasedToAll reports whether member has released everything that v assigns to other members.
func (t *HandoffTracker) releasedToAll(member string, v *View) bool {
	return t.barriers[member] == barrier{view: v.Stamp, toAll: true}
}

// allReleased reports whether every member, including this one, has released what the
// installed view assigns elsewhere.
func (t *HandoffTracker) allReleased() bool {
	v := t.installed()
	return !slices.ContainsFunc(v.Members, func(m Member) bool { return !t.releasedToAll(m.ID, v) })
}

// barrierBitmap returns a bitmap of the members for which releasedToAll is true. Member i of the view is bit
// i%8 of byte i/8. A barrier remains true forever, so any member can relay it at any
// time.
func (t *HandoffTracker) barrierBitmap() string {
	v := t.installed()
	bitmap := make([]byte, (len(v.Members)+7)/8)
	for i := range v.Members {
		if t.releasedToAll(v.Members[i].ID, v) {
			bitmap[i/8] |= 1 << (i % 8)
		}
	}
	return string(bitmap)
}

// recordBitmap records the barriers in another member's bitmap for the installed view, and
// reports whether the bitmap covers every member.
func (t *HandoffTracker) recordBitmap(bitmap string) (all bool) {
	v := t.installed()
	all = true
	for i := range v.Members {
		isSet := i/8 < len(bitmap) && bitmap[i/8]>>(i%8)&1 == 1
		switch id := v.Members[i].ID; {
		case !isSet:
			all = false
		case id != t.self && t.barriers[id].view.Epoch <= v.Epoch: // never accept a relayed barrier for this node itself
			t.barriers[id] = barrier{view: v.Stamp, toAll: true}
		}
	}
	t.prune()
	return all
}

// Open reports whether the installed view assigns an identity to this member, and all previous owners have released it.
func (t *HandoffTracker) Open(owner func(*View) string) bool {
	pending, assigned := t.PendingReleases(owner)
	return assigned && len(pending) == 0
}
