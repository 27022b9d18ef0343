package model

// changes tries every enabled view change that affects at most Batch members, or only the
// next planned change if there is a plan.
func (x *Expander) changes() {
	m, s := x.m, x.from
	remove, join, leave := m.changes.removals(s), m.changes.joiners(s), m.changes.leavers(s)
	if len(m.plan) > 0 {
		c := m.plan[s.changes]
		if c.force == 0 && c.remove&^remove == 0 && c.join&^join == 0 && c.leave&^leave == 0 {
			x.change(c)
		}
		return
	}
	for r := range subsets(remove) {
		for j := range subsets(join) {
			for l := range subsets(leave &^ r) {
				if n := r.Len() + j.Len() + l.Len(); n > 0 && n <= m.config.Batch && x.inOrder(join, j) {
					x.change(change{remove: r, join: j, leave: l})
				}
			}
		}
	}
}

func (x *Expander) change(c change) {
	if c.keepsAMember(x.from.Newest()) {
		x.try(Step{Kind: Change, Remove: c.remove, Join: c.join, Leave: c.leave})
	}
}

// inOrder reports whether join is a prefix of the nodes that could join. It is always
// true when node numbers are reused, since numbers then do not reflect age.
func (x *Expander) inOrder(could, join Set) bool {
	if c := &x.m.config; c.Plain || c.Changes == 0 || c.Mutation == NamesReused {
		return true
	}
	return join == 0 || could&firstNodes(join.last()+1) == join
}

// subsets yields all subsets of s, starting with the empty set.
func subsets(s Set) func(yield func(Set) bool) {
	return func(yield func(Set) bool) {
		for sub := Set(0); ; sub = (sub - s) & s {
			if !yield(sub) || sub == s {
				return
			}
		}
	}
}
