package sealedview

import (
	"iter"
	"slices"
)

// maxHistory limits the number of views that a HandoffTracker remembers. Beyond it, the HandoffTracker
// requires barriers from all members.
const maxHistory = 64

// HandoffTracker decides which identities a member may activate in its installed view: those that
// all previous owners have released.
//
// A member announces a release with a barrier, which means "I have installed this view, I
// hold nothing that it assigns to you, and I will never activate under an older view." A
// barrier addressed to all members covers everything that the view assigns to other
// members. Once every member has sent one, earlier views can be
// forgotten.
type HandoffTracker struct {
	self            string
	history         []*View // consecutive views; the last is installed
	historyComplete bool    // views before history[0] are irrelevant
	barriers        map[string]barrier
	rules           *Params // every rule is on, except in the tests that turn one off to show that it is needed
}

// barrier is the latest barrier from a member.
type barrier struct {
	view  Stamp
	toAll bool
}

func newHandoffTracker(self string, rules *Params) *HandoffTracker {
	return &HandoffTracker{self: self, barriers: make(map[string]barrier), rules: rules}
}

// install appends the newly installed view. If the node missed the preceding view, the
// history is discarded, because any member could have owned an identity in between.
func (t *HandoffTracker) install(v *View) {
	last := len(t.history) - 1
	switch {
	case v.Before.Epoch == 0 && !v.Forced: // the cluster's first view
		t.history, t.historyComplete = nil, true
	case last < 0 || v.Forced || t.history[last].Stamp != v.Before || last >= maxHistory:
		t.history, t.historyComplete = nil, false
	}
	t.history = append(t.history, v)
	for id := range t.barriers {
		if !v.Has(id) {
			delete(t.barriers, id)
		}
	}
	t.prune()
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

// prune forgets earlier views once every other member has released what the installed
// view assigns elsewhere.
func (t *HandoffTracker) prune() {
	last := len(t.history) - 1
	if last < 0 || last == 0 && t.historyComplete {
		return
	}
	v := t.history[last]
	for i := range v.Members {
		if id := v.Members[i].ID; id != t.self && !t.releasedToAll(id, v) {
			return
		}
	}
	t.history, t.historyComplete = []*View{v}, true
}

// releasedToAll reports whether member has released everything that v assigns to other members.
func (t *HandoffTracker) releasedToAll(member string, v *View) bool {
	return t.barriers[member] == barrier{view: v.Stamp, toAll: true}
}

// allReleased reports whether every member, including this one, has released what the
// installed view assigns elsewhere.
func (t *HandoffTracker) allReleased() bool {
	v := t.history[len(t.history)-1]
	return !slices.ContainsFunc(v.Members, func(m Member) bool { return !t.releasedToAll(m.ID, v) })
}

// barrierBitmap returns a bitmap of the members for which releasedToAll is true. Member i of the view is bit
// i%8 of byte i/8. A barrier remains true forever, so any member can relay it at any
// time.
func (t *HandoffTracker) barrierBitmap() string {
	v := t.history[len(t.history)-1]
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
	v := t.history[len(t.history)-1]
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

// Open reports whether an identity may be activated here. owner returns the member to
// which a view assigns the identity.
func (t *HandoffTracker) Open(owner func(*View) string) bool {
	if !t.assignedToSelf(owner) {
		return false
	}
	for range t.possibleHolders(owner) {
		return false
	}
	return true
}

// PendingReleases returns the distinct members whose barriers are still needed before an identity
// may be activated here, and whether the installed view assigns the identity to this
// member. Open is equivalent to assigned && len(members) == 0.
func (t *HandoffTracker) PendingReleases(owner func(*View) string) (members []string, assigned bool) {
	if !t.assignedToSelf(owner) {
		return nil, false
	}
	for id := range t.possibleHolders(owner) {
		if !slices.Contains(members, id) {
			members = append(members, id)
		}
	}
	return members, true
}

// assignedToSelf reports whether the installed view assigns an identity to this member.
func (t *HandoffTracker) assignedToSelf(owner func(*View) string) bool {
	last := len(t.history) - 1
	return last >= 0 && owner(t.history[last]) == t.self
}

// possibleHolders yields the members that may still hold an identity that the installed view
// assigns to this member. It may yield duplicates.
func (t *HandoffTracker) possibleHolders(owner func(*View) string) iter.Seq[string] {
	last := len(t.history) - 1
	installed, past := t.history[last], t.history[:last]
	if !t.rules.enforces(allBarriers) {
		past = past[max(0, last-1):]
	}
	return func(yield func(string) bool) {
		if !t.rules.enforces(barriers) {
			return
		}
		if !t.historyComplete && t.rules.enforces(allBarriers) { // any member may have owned it
			for i := range installed.Members {
				if id := installed.Members[i].ID; !t.releasedToSelf(id, installed) && !yield(id) {
					return
				}
			}
			return
		}
		for _, v := range past {
			if o := owner(v); installed.Has(o) && !t.releasedToSelf(o, installed) && !yield(o) {
				return
			}
		}
	}
}

// releasedToSelf reports whether member has released what the installed view assigns to this member.
// Barriers for other views do not count, because their assignments differ.
func (t *HandoffTracker) releasedToSelf(member string, installed *View) bool {
	return member == t.self || t.barriers[member].view == installed.Stamp
}
