package model

// MayActivate reports whether node i may activate the identity. The node must own the
// identity in its view, hold a lease, and have barriers from every possible previous
// holder.
func (m *Model) MayActivate(s *State, i int) bool {
	e := int(s.at[i])
	if e == 0 || e == gone || s.active.Has(i) {
		return false
	}
	return m.Owner(s.View(e)) == i && m.Lease(s, i) && m.barriersGiven(s, i, e)
}

// barriersGiven implements the activation rule. Every member of view e that owned the
// identity in any epoch since the last complete one must have sent its barrier for e. A
// barrier applies only to the view that it names.
func (m *Model) barriersGiven(s *State, i, e int) bool {
	awaited := m.awaited(s, i, e)
	for k := range Nodes {
		given := s.Barrier(k, e) || m.mutation == BarrierNewer && m.newerBarrier(s, k, i, e)
		if awaited.Has(k) && !given {
			return false
		}
	}
	return true
}

// newerBarrier implements the mutation BarrierNewer. It reports whether k could have sent
// i a barrier for a view after e.
func (m *Model) newerBarrier(s *State, k, i, e int) bool {
	at := int(s.at[k])
	v := s.View(at)
	return at > e && at != gone && v.Members().Has(i) && (!s.active.Has(k) || m.Owner(v) != i)
}

// awaited returns the members whose barriers node i needs in view e.
func (m *Model) awaited(s *State, i, e int) Set {
	if m.mutation == NoBarrier {
		return 0
	}
	from, owners := 1, s.past
	if c := m.complete(s, e); c > 0 {
		from, owners = c, 0
		if m.mutation == PruneTooFar {
			from++
		}
	}
	if m.mutation == BarrierPrevious {
		from, owners = e-1, 0
	}
	for q := max(from, 1); q < e; q++ {
		if o := m.Owner(s.View(q)); o >= 0 {
			owners |= setOf(o)
		}
	}
	v := s.View(e)
	owners &= v.Members() &^ setOf(i)
	if m.mutation == LeavingUnasked {
		owners &^= v.Leaving()
	}
	return owners
}

// complete returns the newest epoch that is complete from the perspective of view e, or
// 0. An epoch is complete when each of its remaining members has sent a barrier to all,
// for that epoch or a later one up to e. Any holder of the identity must then have owned
// it in one of those epochs, so earlier ones can be ignored. Barriers for epochs after e
// prove nothing, because the owner there may be an old holder that never saw e.
func (m *Model) complete(s *State, e int) int {
	if m.config.FullHistory {
		return 0
	}
	still := s.Newest().Members()
	for c := e; c > 0; c-- {
		v := s.View(c)
		if v.Members() == 0 {
			continue
		}
		ready, asked := 0, v.Members()&still
		for k := range Nodes {
			if asked.Has(k) && m.completed(s, k, c, e) {
				ready++
			}
		}
		if ready == asked.Len() || m.mutation == PruneMajority && ready > asked.Len()/2 {
			return c
		}
	}
	return 0
}

// completed reports whether member k has sent a barrier for some epoch from c to e.
func (m *Model) completed(s *State, k, c, e int) bool {
	said := s.done[k] >> c
	switch m.mutation {
	case PruneHolding:
		return int(s.at[k]) >= c
	case PruneNewer:
		return said != 0
	case PruneJoiner:
		if s.at[k] == 0 {
			return true
		}
	}
	return said&(2<<(e-c)-1) != 0
}

// learn records every barrier that could be sent. A barrier stays true and only enables
// more steps, so the model assumes that it reaches every node as early as possible.
func (m *Model) learn(s *State) {
	for k := range Nodes {
		e := int(s.at[k])
		if e == 0 || e == gone {
			continue
		}
		v := s.View(e)
		if v.Members().Has(k) && (!s.active.Has(k) || m.Owner(v) == k || m.mutation == BarrierHolding) {
			s.done[k] |= 1 << e
		}
		if m.mutation == BarrierEarly && !s.active.Has(k) {
			s.done[k] |= 2<<s.epoch - 1
		}
	}
}

// mayRelease reports whether node i may drop its activation, because its view assigns the
// identity to another node.
func (m *Model) mayRelease(s *State, i int) bool {
	e := int(s.at[i])
	return s.active.Has(i) && e != gone && m.Owner(s.View(e)) != i
}
