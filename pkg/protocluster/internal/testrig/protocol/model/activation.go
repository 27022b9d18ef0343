package model

// activationRules define when a node may activate or release the identity, and which
// barriers it needs.
type activationRules struct {
	config *Config
	views  *viewTable
	leases *leaseRules
}

// mayActivate reports whether node i may activate the identity. The node must own the
// identity in its view, hold a lease, and have barriers from every possible previous
// holder.
func (a *activationRules) mayActivate(s *State, i int) bool {
	e := int(s.at[i])
	if e == 0 || e == gone || s.active.Has(i) {
		return false
	}
	return a.views.owner(s.View(e)) == i && a.leases.held(s, i) && a.barriersGiven(s, i, e)
}

// barriersGiven implements the activation rule. Every member of view e that owned the
// identity in any epoch since the last complete one must have sent its barrier for e. A
// barrier applies only to the view that it names.
func (a *activationRules) barriersGiven(s *State, i, e int) bool {
	awaited := a.awaited(s, i, e)
	for k := range Nodes {
		given := s.Barrier(k, e) || a.config.Mutation == BarrierNewer && a.newerBarrier(s, k, i, e)
		if awaited.Has(k) && !given {
			return false
		}
	}
	return true
}

// newerBarrier implements the mutation BarrierNewer. It reports whether k could have sent
// i a barrier for a view after e.
func (a *activationRules) newerBarrier(s *State, k, i, e int) bool {
	at := int(s.at[k])
	v := s.View(at)
	return at > e && at != gone && v.Members().Has(i) && (!s.active.Has(k) || a.views.owner(v) != i)
}

// awaited returns the members whose barriers node i needs in view e.
func (a *activationRules) awaited(s *State, i, e int) Set {
	if a.config.Mutation == NoBarrier {
		return 0
	}
	from, owners := 1, s.past
	if c := a.complete(s, e); c > 0 {
		from, owners = c, 0
		if a.config.Mutation == PruneTooFar {
			from++
		}
	}
	if a.config.Mutation == BarrierPrevious {
		from, owners = e-1, 0
	}
	for q := max(from, 1); q < e; q++ {
		if o := a.views.owner(s.View(q)); o >= 0 {
			owners |= setOf(o)
		}
	}
	v := s.View(e)
	owners &= v.Members() &^ setOf(i)
	if a.config.Mutation == LeavingUnasked {
		owners &^= v.Leaving()
	}
	return owners
}

// complete returns the newest epoch that is complete from the perspective of view e, or
// 0. An epoch is complete when each of its remaining members has sent a barrier to all,
// for that epoch or a later one up to e. Any holder of the identity must then have owned
// it in one of those epochs, so earlier ones can be ignored. Barriers for epochs after e
// prove nothing, because the owner there may be an old holder that never saw e.
func (a *activationRules) complete(s *State, e int) int {
	if a.config.FullHistory {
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
			if asked.Has(k) && a.completed(s, k, c, e) {
				ready++
			}
		}
		if ready == asked.Len() || a.config.Mutation == PruneMajority && ready > asked.Len()/2 {
			return c
		}
	}
	return 0
}

// completed reports whether member k has sent a barrier for some epoch from c to e.
func (a *activationRules) completed(s *State, k, c, e int) bool {
	said := s.done[k] >> c
	switch a.config.Mutation {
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
func (a *activationRules) learn(s *State) {
	for k := range Nodes {
		e := int(s.at[k])
		if e == 0 || e == gone {
			continue
		}
		v := s.View(e)
		if v.Members().Has(k) && (!s.active.Has(k) || a.views.owner(v) == k || a.config.Mutation == BarrierHolding) {
			s.done[k] |= 1 << e
		}
		if a.config.Mutation == BarrierEarly && !s.active.Has(k) {
			s.done[k] |= 2<<s.epoch - 1
		}
	}
}

// mayRelease reports whether node i may drop its activation, because its view assigns the
// identity to another node.
func (a *activationRules) mayRelease(s *State, i int) bool {
	e := int(s.at[i])
	return s.active.Has(i) && e != gone && a.views.owner(s.View(e)) != i
}
