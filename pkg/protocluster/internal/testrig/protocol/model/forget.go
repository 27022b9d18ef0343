package model

// reducer shrinks the state space of a search. It consults the rules to find state and
// steps that cannot matter. No rule depends on the reducer.
type reducer struct {
	config      *Config
	views       *viewTable
	leases      *leaseRules
	activations *activationRules
	changes     *changeRules
}

// forget normalizes s by discarding state that can no longer matter, so that equivalent
// states are merged. Each helper explains why no rule can depend on what it discards. A
// grant or an exclusion in the newest view never makes other state irrelevant.
func (r *reducer) forget(s *State, after Kind) {
	if after == Renew || after == Exclude && r.config.Mutation == None {
		return
	}
	was := *s
	r.settle(s)
	for i := range r.config.Nodes {
		if s.at[i] != gone && !s.Newest().Members().Has(i) {
			r.forgetEvicted(s, i)
		}
	}
	if r.config.Mutation != EndedBefore && r.config.Mutation != EndedEarly {
		s.ended &= s.Newest().Members() // the exits of non-members are irrelevant
	}
	r.forgetPromises(s)
	if after == Tick && s.at == was.at && s.active == was.active && (s.made == settled) == (was.made == settled) {
		return // no node has moved, so the same views and barriers still matter
	}
	r.forgetExclusions(s)
	if !r.config.Audit {
		s.token = 0 // only the audit uses it
	}
	r.forgetBarriers(s)
	if r.forgetViews(s) {
		r.forgetBarriers(s) // the views have been renumbered
	}
	r.reuse(s)
}

// settle marks the previous view as irrelevant if no more changes are possible, or if R2
// and R3 hold for every member. They then hold forever, because time only advances,
// voters never return to older views, and old grants only expire.
func (r *reducer) settle(s *State) {
	if r.final(s) {
		s.made, s.wait, s.forced = settled, 0, false
	}
	if s.made != settled && int(s.made) >= r.config.Lease && r.config.Mutation != EpochsGoBack {
		members := columns(s.Newest().Members()) * 7
		if r.changes.closed(s, int(s.epoch), func(c int) bool { return s.older&members&(row(c)*7) == 0 }) {
			s.made, s.forced = settled, false
		}
	}
}

// final reports whether no more view changes are possible.
func (r *reducer) final(s *State) bool {
	return r.config.Changes > 0 && int(s.changes) == r.config.Changes
}

// forgetEvicted discards the state of a node outside the newest view. The node never
// joins another view, so all that matters is whether it can still serve in an old one. If
// it cannot, its activation and grants are dropped, which counts as a release. The node
// is marked as gone if, in addition, no other node needs its grant or its barrier, and
// its vote is not needed to close the previous view.
func (r *reducer) forgetEvicted(s *State, i int) {
	at := int(s.at[i])
	if at == 0 && !s.used.Has(i) || r.config.Mutation == NamesReused || s.carried[i] > 0 {
		return
	}
	for q := max(at, 1); q < int(s.epoch); q++ {
		if r.canServe(s, i, q) {
			return
		}
	}
	if s.active.Has(i) {
		s.active &^= setOf(i)
		r.activations.learn(s)
	}
	s.marks &^= column(i) * counted
	closes := s.made != settled && at < int(s.epoch) && r.views.voters(s.View(int(s.epoch)-1)).Has(i)
	if closes || r.mayBeAsked(s, i) || r.mayBeAwaited(s, i) {
		return
	}
	s.at[i] = gone
}

// mayBeAwaited reports whether node i can still send a barrier that another node needs.
func (r *reducer) mayBeAwaited(s *State, i int) bool {
	for q := max(int(s.at[i]), 1); q < int(s.epoch); q++ {
		n := r.views.owner(s.View(q))
		if n >= 0 && !s.Barrier(i, q) && r.activations.awaited(s, n, q).Has(i) && r.canServe(s, n, q) {
			return true
		}
	}
	return false
}

// reuse frees the number of a gone node once no retained view contains it. With unlimited
// changes, four numbers would otherwise run out.
func (r *reducer) reuse(s *State) {
	for i := range r.config.Nodes {
		if r.config.Changes == 0 && s.at[i] == gone && !s.remembered(i) {
			s.at[i] = 0
			s.used &^= setOf(i)
			s.marks &^= column(i) * 7
		}
	}
}

// canServe reports whether node i could ever serve in view q. It must be able to get a
// lease there, and must hold the identity or be able to own it by then.
func (r *reducer) canServe(s *State, i, q int) bool {
	if !s.View(q).Members().Has(i) || int(s.at[i]) > q || !r.canLease(s, i, q) {
		return false
	}
	holds := s.active.Has(i) || r.config.Mutation != None
	for e := max(int(s.at[i]), 1); e <= q; e++ {
		holds = holds || r.views.owner(s.View(e)) == i
	}
	return holds
}

// mayBeAsked reports whether node i can still grant a lease that matters to another node.
func (r *reducer) mayBeAsked(s *State, i int) bool {
	for q := max(int(s.at[i]), 1); q < int(s.epoch); q++ {
		if !r.views.voters(s.View(q)).Has(i) {
			continue
		}
		for j := range Nodes {
			if j != i && r.canServe(s, j, q) {
				return true
			}
		}
	}
	return false
}

// remembered reports whether any retained view contains node i.
func (s *State) remembered(i int) bool {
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
func (r *reducer) forgetPromises(s *State) {
	held := s.marks >> 2 & everyPair * 7
	if r.final(s) {
		s.until &= held
		s.older = 0
		return
	}
	newest := s.Newest().Members()
	members := columns(newest) * 7
	before := r.views.voters(s.View(int(s.epoch) - 1))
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
func (r *reducer) forgetExclusions(s *State) {
	if s.marks&(everyPair*excluded) == 0 || r.config.Mutation == EpochsGoBack || r.config.Mutation == CrossEpochGrants {
		return
	}
	for c := range maxVoters {
		if s.marks&(row(c)*excluded) == 0 {
			continue
		}
		e := s.installed(c)
		for i := range Nodes {
			if e == gone || int(s.at[i]) > e || !r.views.voters(s.View(e)).Has(c) {
				s.marks &^= excluded << (12*c + 3*i)
			}
		}
	}
}

// worthRenewing reports whether a grant could enable anything for node i.
func (r *reducer) worthRenewing(s *State, i int) bool {
	e := int(s.at[i])
	matters := s.active.Has(i) || r.views.owner(s.View(e)) == i || r.config.Variant&GrantsOutliveViews != 0
	return matters && r.canLease(s, i, e)
}

// canLease reports whether node i can have a lease in view e, now or later, because a
// majority of the voters has granted or can still grant it. Once false, it stays false,
// since epochs and exclusions only grow. Most mutations break that property, so canLease
// is always true under a mutation.
func (r *reducer) canLease(s *State, i, e int) bool {
	if r.config.Mutation != None {
		return true
	}
	if e < int(s.epoch) && !r.leases.fresh(s, e) {
		return false
	}
	f := &r.views[s.View(e)]
	n := 0
	for c := range maxVoters {
		if !f.voterSet.Has(c) {
			continue
		}
		has := s.marks.has(counted, c, i) && (e == int(s.at[i]) || r.config.Variant&GrantsOutliveViews != 0)
		at := s.installed(c)
		if has || at < e || at == e && !s.marks.has(excluded, c, i) {
			n++
		}
	}
	return n >= int(f.quorum)
}
