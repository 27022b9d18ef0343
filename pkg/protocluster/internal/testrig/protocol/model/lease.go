package model

// leaseRules define when voters grant leases and exclude members, and what a node keeps
// when it installs a view.
type leaseRules struct {
	config *Config
	views  *viewTable
}

// held reports whether node i has a lease: unexpired grants from a majority of its
// view's voters, and a recent view confirmation.
func (l *leaseRules) held(s *State, i int) bool {
	e := int(s.at[i])
	if e == 0 || e == gone {
		return false
	}
	v := s.View(e)
	if !v.Members().Has(i) {
		return false
	}
	if l.config.Mutation == NoLeaseCheck {
		return true
	}
	f := &l.views[v]
	return s.marks.with(counted, f.grants<<(3*i)) >= int(f.quorum) && l.fresh(s, e)
}

// serving returns the nodes that can dispatch messages to the identity. There must never
// be more than one.
func (l *leaseRules) serving(s *State) Set {
	serving := s.active
	for i := range Nodes {
		if serving.Has(i) && !l.held(s, i) && s.carried[i] == 0 {
			serving &^= setOf(i)
		}
	}
	return serving
}

// fresh reports whether a member can have a confirmation of view e that is younger than
// the horizon. Confirmations are forwarded with their age and only enable more steps, so
// the model gives every node the latest one.
func (l *leaseRules) fresh(s *State, e int) bool {
	return l.config.Horizon == 0 || s.Confirmation(e) < l.config.Horizon || l.config.Mutation == OverrideNoFreshness
}

// mayRenew reports whether c can grant i a lease. c must have installed the same view, be
// a voter in it, and not have excluded i.
func (l *leaseRules) mayRenew(s *State, i, c int) bool {
	e := int(s.at[i])
	if e == 0 || e == gone {
		return false
	}
	v := s.View(e)
	if !v.Members().Has(i) || l.views[v].grants>>(12*c)&1 == 0 {
		return false
	}
	at := s.installed(c)
	if at != e && (l.config.Mutation != CrossEpochGrants || at == 0 || at == gone) {
		return false
	}
	return !s.marks.has(excluded, c, i) || l.config.Mutation == ExclusionIgnored
}

// renew records a full-length grant from c that counts toward i's lease.
func (l *leaseRules) renew(s *State, i, c int) {
	s.until.set(c, i, l.config.Lease)
	s.marks = s.marks&^(forgotten<<(12*c+3*i)) | counted<<(12*c+3*i)
}

// mayExclude reports whether voter c can exclude r in c's installed view. c may be r
// itself.
func (l *leaseRules) mayExclude(s *State, c, r int) bool {
	e := s.installed(c)
	if e == 0 || e == gone {
		return false
	}
	v := s.View(e)
	return l.views.voters(v).Has(c) && v.Members().Has(r) && !s.marks.has(excluded, c, r)
}

// mayInstall reports whether node i can install view e. A joiner installs only a view
// that contains it, or the successor of a view in which it was a voter without knowing
// it.
func (l *leaseRules) mayInstall(s *State, i, e int) bool {
	at := int(s.at[i])
	if at == gone || e < 1 || e > int(s.epoch) || e == at {
		return false
	}
	if at == 0 {
		return s.View(e).Members().Has(i) || e > 1 && l.views.voters(s.View(e-1)).Has(i)
	}
	return e > at || l.config.Mutation == EpochsGoBack && s.views>>(8*e)&0xff != 0
}

// install makes node i install view e. Its exclusions end with the old view, and so does its
// lease, except for an activation that is running. The grants that it has issued remain. A node that
// learns of its removal drops its activation.
func (l *leaseRules) install(s *State, i, e int) {
	if s.active.Has(i) {
		s.carried[i] = max(s.carried[i], uint8(l.remaining(s, i)))
	}
	if s.at[i] != 0 && l.config.Variant&GrantsOutliveViews == 0 {
		s.marks &^= column(i) * counted
	}
	s.at[i] = uint8(e)
	l.leaveView(s, i)
	if !s.View(e).Members().Has(i) {
		s.active &^= setOf(i)
	}
}

// remaining returns the ticks for which node i's lease lasts without a renewal or a confirmation.
func (l *leaseRules) remaining(s *State, i int) int {
	age, ok := l.age(s, i)
	if !ok {
		return 0
	}

	left := l.config.Lease - age
	if l.config.Horizon > 0 {
		left = max(min(left, l.config.Horizon-s.Confirmation(int(s.at[i]))), 0)
	}
	if l.config.Mutation == CarriedTooLong {
		left = l.config.Lease
	}
	return left
}

// leaveView updates voter c's state when it moves to a new view.
func (l *leaseRules) leaveView(s *State, c int) {
	s.marks &^= row(c) * excluded
	s.older = s.older&^(row(c)*7) | s.until&(row(c)*7)
	if l.config.Mutation == PromisesForgotten && c != Store {
		s.marks |= s.until.nonzero() & row(c) * forgotten
		s.older &^= row(c) * 7
	}
}

// age returns the age in ticks of the grant that completes node i's quorum. ok is
// false if the node has no lease.
func (l *leaseRules) age(s *State, i int) (age int, ok bool) {
	if !l.held(s, i) || l.config.Mutation == NoLeaseCheck {
		return 0, false
	}
	f := &l.views[s.View(int(s.at[i]))]
	for left := l.config.Lease; left > 0; left-- {
		n := 0
		for c := range maxVoters {
			if f.grants>>(12*c)&1 == 1 && s.marks.has(counted, c, i) && s.until.at(c, i) >= left {
				n++
			}
		}
		if n >= int(f.quorum) {
			return l.config.Lease - left, true
		}
	}
	return 0, false
}
