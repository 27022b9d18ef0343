package model

// changes tries every enabled view change that affects at most Batch members, or only the
// next planned change if there is a plan.
func (x *Expander) changes() {
	m, s := x.m, x.from
	remove, join, leave := m.removals(s), m.joiners(s), m.leavers(s)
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
				if n := r.Len() + j.Len() + l.Len(); n > 0 && n <= m.config.Batch && m.inOrder(join, j) {
					x.change(change{remove: r, join: j, leave: l})
				}
			}
		}
	}
}

func (x *Expander) change(c change) {
	if x.m.keepsAMember(x.from.Newest(), c) {
		x.try(Step{Kind: Change, Remove: c.remove, Join: c.join, Leave: c.leave})
	}
}

// inOrder reports whether join is a prefix of the nodes that could join. It is always
// true when node numbers are reused, since numbers then do not reflect age.
func (m *Model) inOrder(could, join Set) bool {
	if m.config.Plain || m.endless || m.mutation == NamesReused {
		return true
	}
	return join == 0 || could&firstNodes(join.last()+1) == join
}

// removals returns the members that may be removed for any reason.
func (m *Model) removals(s *State) Set {
	var set Set
	for r := range Nodes {
		if s.Newest().Members().Has(r) && (m.MayRemove(s, r) || m.MayWithdraw(s, r) || m.MayRemoveExited(s, r)) {
			set |= setOf(r)
		}
	}
	return set
}

func (m *Model) joiners(s *State) Set {
	if s.Newest().Members().Len() == m.config.Nodes || !m.Closed(s) {
		return 0
	}
	return m.unusedNodes(s)
}

func (m *Model) unusedNodes(s *State) Set {
	var set Set
	for j := range m.config.Nodes {
		if m.unused(s, j) {
			set |= setOf(j)
		}
	}
	return set
}

func (m *Model) leavers(s *State) Set {
	if !m.config.Leaving || !m.Closed(s) {
		return 0
	}
	return s.Newest().Active()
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
