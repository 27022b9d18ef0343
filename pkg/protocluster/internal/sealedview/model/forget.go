package model

// forget normalizes s by discarding state that can no longer matter, so that equivalent
// states are merged. Each helper explains why no rule can depend on what it discards. A
// grant or an exclusion in the newest view never makes other state irrelevant.
func (m *Model) forget(s *State, after Kind) {
	if after == Renew || after == Exclude && m.mutation == None {
		return
	}
	was := *s
	m.settle(s)
	for i := range m.config.Nodes {
		if s.at[i] != gone && !s.Newest().Members().Has(i) {
			m.forgetEvicted(s, i)
		}
	}
	if m.mutation != EndedBefore && m.mutation != EndedEarly {
		s.ended &= s.Newest().Members() // the exits of non-members are irrelevant
	}
	m.forgetPromises(s)
	if after == Tick && s.at == was.at && s.active == was.active && (s.made == settled) == (was.made == settled) {
		return // no node has moved, so the same views and barriers still matter
	}
	m.forgetExclusions(s)
	if !m.config.Audit {
		s.token = 0 // only the audit uses it
	}
	m.forgetBarriers(s)
	if m.forgetViews(s) {
		m.forgetBarriers(s) // the views have been renumbered
	}
	m.reuse(s)
}

// settle marks the previous view as irrelevant if no more changes are possible, or if R2
// and R3 hold for every member. They then hold forever, because time only advances,
// voters never return to older views, and old grants only expire.
func (m *Model) settle(s *State) {
	if m.final(s) {
		s.made, s.wait, s.forced = settled, 0, false
	}
	if s.made != settled && int(s.made) >= m.config.Lease && m.mutation != EpochsGoBack {
		members := columns(s.Newest().Members()) * 7
		if m.closed(s, int(s.epoch), func(c int) bool { return s.older&members&(row(c)*7) == 0 }) {
			s.made, s.forced = settled, false
		}
	}
}

// final reports whether no more view changes are possible.
func (m *Model) final(s *State) bool { return !m.endless && int(s.changes) == m.config.Changes }

// forgetEvicted discards the state of a node outside the newest view. The node never
// joins another view, so all that matters is whether it can still serve in an old one. If
// it cannot, its activation and grants are dropped, which counts as a release. The node
// is marked as gone if, in addition, no other node needs its grant or its barrier, and
// its vote is not needed to close the previous view.
func (m *Model) forgetEvicted(s *State, i int) {
	at := int(s.at[i])
	if at == 0 && !s.used.Has(i) || m.mutation == NamesReused {
		return
	}
	for q := max(at, 1); q < int(s.epoch); q++ {
		if m.canServe(s, i, q) {
			return
		}
	}
	if s.active.Has(i) {
		s.active &^= setOf(i)
		m.learn(s)
	}
	s.marks &^= column(i) * counted
	closes := s.made != settled && at < int(s.epoch) && m.Voters(s.View(int(s.epoch)-1)).Has(i)
	if closes || m.mayBeAsked(s, i) || m.mayBeAwaited(s, i) {
		return
	}
	s.at[i] = gone
}

// mayBeAwaited reports whether node i can still send a barrier that another node needs.
func (m *Model) mayBeAwaited(s *State, i int) bool {
	for q := max(int(s.at[i]), 1); q < int(s.epoch); q++ {
		n := m.Owner(s.View(q))
		if n >= 0 && !s.Barrier(i, q) && m.awaited(s, n, q).Has(i) && m.canServe(s, n, q) {
			return true
		}
	}
	return false
}

// reuse frees the number of a gone node once no retained view contains it. With unlimited
// changes, four numbers would otherwise run out.
func (m *Model) reuse(s *State) {
	for i := range m.config.Nodes {
		if m.endless && s.at[i] == gone && !m.remembered(s, i) {
			s.at[i] = 0
			s.used &^= setOf(i)
			s.marks &^= column(i) * 7
		}
	}
}

// canServe reports whether node i could ever serve in view q. It must be able to get a
// lease there, and must hold the identity or be able to own it by then.
func (m *Model) canServe(s *State, i, q int) bool {
	if !s.View(q).Members().Has(i) || int(s.at[i]) > q || !m.canLease(s, i, q) {
		return false
	}
	holds := s.active.Has(i) || m.mutation != None
	for e := max(int(s.at[i]), 1); e <= q; e++ {
		holds = holds || m.Owner(s.View(e)) == i
	}
	return holds
}

// mayBeAsked reports whether node i can still grant a lease that matters to another node.
func (m *Model) mayBeAsked(s *State, i int) bool {
	for q := max(int(s.at[i]), 1); q < int(s.epoch); q++ {
		if !m.Voters(s.View(q)).Has(i) {
			continue
		}
		for j := range Nodes {
			if j != i && m.canServe(s, j, q) {
				return true
			}
		}
	}
	return false
}

// remembered reports whether any retained view contains node i.
func (m *Model) remembered(s *State, i int) bool {
	for q := 1; q <= int(s.epoch); q++ {
		if s.View(q).Members().Has(i) {
			return true
		}
	}
	return s.past.Has(i)
}

// forgetPromises discards grants that support no lease and that no rule inspects. R1
// inspects grants from current and future voters to members of the newest view. R2 will
// inspect the grants of a previous voter at the moment it leaves the previous view, and
// inspects older grants until the view is settled.
func (m *Model) forgetPromises(s *State) {
	held := s.marks >> 2 & everyPair * 7
	if m.final(s) {
		s.until &= held
		s.older = 0
		return
	}
	newest := s.Newest().Members()
	members := columns(newest) * 7
	before := m.Voters(s.View(int(s.epoch) - 1))
	var left Set
	for c := range Nodes {
		if before.Has(c) && s.at[c] >= s.epoch {
			left |= setOf(c)
		}
	}
	left |= before & setOf(Store)
	asked := newest | setOf(Store)
	if s.made == settled {
		s.older = 0
	} else {
		s.older &= rows(left) * 7 & members
		asked |= before
	}
	s.until &= held | rows(asked)*7&members
}

// forgetExclusions discards exclusions of members that have moved past the voter's view,
// and exclusions by nodes that are not voters in their own view.
func (m *Model) forgetExclusions(s *State) {
	if s.marks&(everyPair*excluded) == 0 || m.mutation == EpochsGoBack || m.mutation == CrossEpochGrants {
		return
	}
	for c := range maxVoters {
		if s.marks&(row(c)*excluded) == 0 {
			continue
		}
		e := s.installed(c)
		for i := range Nodes {
			if e == gone || int(s.at[i]) > e || !m.Voters(s.View(e)).Has(c) {
				s.marks &^= excluded << (12*c + 3*i)
			}
		}
	}
}
