package model

// mayEnd reports whether node i's process can exit. The exit of a non-member is
// equivalent to its never having started.
func (m *Model) mayEnd(s *State, i int) bool {
	return m.config.Ending && s.used.Has(i) && !s.ended.Has(i) && s.at[i] != gone
}

// end makes a node's process exit, provably to all nodes.
func (m *Model) end(s *State, i int) {
	s.ended |= setOf(i)
	if m.mutation != EndedEarly {
		m.stop(s, i)
	}
}

// stopEarly stops the nodes whose exits the mutation EndedEarly reported prematurely.
func (m *Model) stopEarly(s *State) {
	for i := range Nodes {
		if s.ended.Has(i) && s.at[i] != gone {
			m.stop(s, i)
		}
	}
}

// stop permanently stops a node. Its grants remain valid until they expire. As a voter,
// it counts as having left every view.
func (m *Model) stop(s *State, i int) {
	s.active &^= setOf(i)
	s.marks &^= column(i) * counted
	m.leaveView(s, i)
	s.at[i] = gone
}

// begin starts new processes under the numbers of exited ones. Only the mutation
// EndedBefore allows this.
func (m *Model) begin(s *State, again Set) {
	for i := range Nodes {
		if again.Has(i) {
			s.at[i], s.done[i] = 0, 0
		}
	}
}

// proven returns the nodes that are believed to have exited. Even and odd nodes are on
// different machines.
func (m *Model) proven(s *State) Set {
	switch m.mutation {
	case EndedFrozen:
		return s.used
	case EndedElsewhere:
		var missing Set
		for i := range m.config.Nodes {
			for j := range m.config.Nodes {
				if i%2 != j%2 && !s.ended.Has(j) {
					missing |= setOf(i)
				}
			}
		}
		return s.ended | missing
	}
	return s.ended
}

// MayRemoveExited reports whether member i may be removed from the newest view because its
// process has exited. There is no wait for its lease.
func (m *Model) MayRemoveExited(s *State, i int) bool {
	return m.config.Ending && s.Newest().Members().Has(i) && m.proven(s).Has(i) && m.Closed(s)
}

// unopposed reports whether an override may skip its wait. Every dropped member must have
// exited. If any member survives, so many voters must have exited that no lease can be
// granted in its view.
func (m *Model) unopposed(s *State, survivors Set) bool {
	v := s.Newest()
	ended := m.proven(s) & v.Members()
	if !m.config.Ending || ended == 0 || survivors&s.ended != 0 {
		return false
	}
	if v.Members()&^survivors&^ended != 0 && m.mutation != EndedOne {
		return false
	}
	voting := m.Voters(v) &^ ended
	return v.Members()&survivors == 0 || voting.Len() < int(m.facts[v].quorum) && m.Closed(s)
}
