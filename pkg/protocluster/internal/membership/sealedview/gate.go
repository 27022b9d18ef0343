package sealedview

import (
	"iter"
	"slices"
)

// maxHistory limits the number of views that a Gate remembers. Beyond it, the Gate
// requires barriers from all members.
const maxHistory = 64

// Gate decides which identities a member may activate in its installed view: those that
// all previous owners have released.
//
// A member announces a release with a barrier, which means "I have installed this view, I
// hold nothing that it assigns to you, and I will never activate under an older view." A
// barrier addressed to all members covers everything that the view assigns to other
// members. Once every member has sent one, earlier views can be
// forgotten.
type Gate struct {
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

func newGate(self string, rules *Params) *Gate {
	return &Gate{self: self, barriers: make(map[string]barrier), rules: rules}
}

// install appends the newly installed view. If the node missed the preceding view, the
// history is discarded, because any member could have owned an identity in between.
func (g *Gate) install(v *View) {
	last := len(g.history) - 1
	switch {
	case v.Before.Epoch == 0 && !v.Forced: // the cluster's first view
		g.history, g.historyComplete = nil, true
	case last < 0 || v.Forced || g.history[last].Stamp != v.Before || last >= maxHistory:
		g.history, g.historyComplete = nil, false
	}
	g.history = append(g.history, v)
	for id := range g.barriers {
		if !v.Has(id) {
			delete(g.barriers, id)
		}
	}
	g.prune()
}

// Barrier records a barrier, which may be for a view that is not installed yet.
func (g *Gate) Barrier(from string, view Stamp, toAll bool) {
	b := g.barriers[from]
	switch {
	case view == b.view:
		toAll = toAll || b.toAll
	case view.Epoch <= b.view.Epoch:
		return
	}
	g.barriers[from] = barrier{view, toAll}
	if toAll {
		g.prune()
	}
}

// prune forgets earlier views once every other member has released what the installed
// view assigns elsewhere.
func (g *Gate) prune() {
	last := len(g.history) - 1
	if last < 0 || last == 0 && g.historyComplete {
		return
	}
	v := g.history[last]
	for i := range v.Members {
		if id := v.Members[i].ID; id != g.self && !g.releasedToAll(id, v) {
			return
		}
	}
	g.history, g.historyComplete = []*View{v}, true
}

// releasedToAll reports whether member has released everything that v assigns to other members.
func (g *Gate) releasedToAll(member string, v *View) bool {
	return g.barriers[member] == barrier{view: v.Stamp, toAll: true}
}

// allReleased reports whether every member, including this one, has released what the
// installed view assigns elsewhere.
func (g *Gate) allReleased() bool {
	v := g.history[len(g.history)-1]
	return !slices.ContainsFunc(v.Members, func(m Member) bool { return !g.releasedToAll(m.ID, v) })
}

// barrierBitmap returns a bitmap of the members for which releasedToAll is true. Member i of the view is bit
// i%8 of byte i/8. A barrier remains true forever, so any member can relay it at any
// time.
func (g *Gate) barrierBitmap() string {
	v := g.history[len(g.history)-1]
	bitmap := make([]byte, (len(v.Members)+7)/8)
	for i := range v.Members {
		if g.releasedToAll(v.Members[i].ID, v) {
			bitmap[i/8] |= 1 << (i % 8)
		}
	}
	return string(bitmap)
}

// recordBitmap records the barriers in another member's bitmap for the installed view, and
// reports whether the bitmap covers every member.
func (g *Gate) recordBitmap(bitmap string) (all bool) {
	v := g.history[len(g.history)-1]
	all = true
	for i := range v.Members {
		isSet := i/8 < len(bitmap) && bitmap[i/8]>>(i%8)&1 == 1
		switch id := v.Members[i].ID; {
		case !isSet:
			all = false
		case id != g.self && g.barriers[id].view.Epoch <= v.Epoch: // never accept a relayed barrier for this node itself
			g.barriers[id] = barrier{view: v.Stamp, toAll: true}
		}
	}
	g.prune()
	return all
}

// Open reports whether an identity may be activated here. owner returns the member to
// which a view assigns the identity.
func (g *Gate) Open(owner func(*View) string) bool {
	if !g.assignedToSelf(owner) {
		return false
	}
	for range g.possibleHolders(owner) {
		return false
	}
	return true
}

// PendingReleases returns the distinct members whose barriers are still needed before an identity
// may be activated here, and whether the installed view assigns the identity to this
// member. Open is equivalent to mine && len(members) == 0.
func (g *Gate) PendingReleases(owner func(*View) string) (members []string, mine bool) {
	if !g.assignedToSelf(owner) {
		return nil, false
	}
	for id := range g.possibleHolders(owner) {
		if !slices.Contains(members, id) {
			members = append(members, id)
		}
	}
	return members, true
}

// assignedToSelf reports whether the installed view assigns an identity to this member.
func (g *Gate) assignedToSelf(owner func(*View) string) bool {
	last := len(g.history) - 1
	return last >= 0 && owner(g.history[last]) == g.self
}

// possibleHolders yields the members that may still hold an identity that the installed view
// assigns to this member. It may yield duplicates.
func (g *Gate) possibleHolders(owner func(*View) string) iter.Seq[string] {
	last := len(g.history) - 1
	installed, past := g.history[last], g.history[:last]
	if !g.rules.keeps(allBarriers) {
		past = past[max(0, last-1):]
	}
	return func(yield func(string) bool) {
		if !g.rules.keeps(barriers) {
			return
		}
		if !g.historyComplete && g.rules.keeps(allBarriers) { // any member may have owned it
			for i := range installed.Members {
				if id := installed.Members[i].ID; !g.releasedToSelf(id, installed) && !yield(id) {
					return
				}
			}
			return
		}
		for _, v := range past {
			if o := owner(v); installed.Has(o) && !g.releasedToSelf(o, installed) && !yield(o) {
				return
			}
		}
	}
}

// releasedToSelf reports whether member has released what the installed view assigns to this member.
// Barriers for other views do not count, because their assignments differ.
func (g *Gate) releasedToSelf(member string, installed *View) bool {
	return member == g.self || g.barriers[member].view == installed.Stamp
}
