package model

// MayRemove reports whether rules R1 to R3 allow member r to be removed from the newest
// view without its cooperation. R4, compare-and-swap, is modeled by making each change a
// single step.
func (m *Model) MayRemove(s *State, r int) bool {
	e := int(s.epoch)
	return m.mayRemoveFrom(s, e, r) && (m.mutation == NoR3 || s.made == settled || int(s.made) >= m.config.Lease)
}

func (m *Model) mayRemoveFrom(s *State, e, r int) bool {
	return s.View(e).Members().Has(r) && m.exclusionHolds(s, e, r) && m.closedTo(s, e, r)
}

// exclusionHolds implements R1: a majority of the view's voters has excluded r, and their
// grants to r from all epochs have expired.
func (m *Model) exclusionHolds(s *State, e, r int) bool {
	f := &m.facts[s.View(e)]
	n := 0
	for c := range maxVoters {
		if f.voterSet.Has(c) && s.installed(c) == e && s.marks.has(excluded, c, r) && m.promiseOver(s, c, r) {
			n++
		}
	}
	return n >= int(f.exclude)
}

func (m *Model) promiseOver(s *State, c, r int) bool {
	left := s.until.at(c, r)
	return left == 0 || s.marks.has(forgotten, c, r) || m.mutation == NoWait || m.mutation == WaitTooShort && left == 1
}

// closedTo implements R2: the previous view can no longer grant r a lease, and its
// earlier leases have expired. Only the grants that a voter had outstanding when it left
// that view matter.
func (m *Model) closedTo(s *State, e, r int) bool {
	if m.mutation == NoR2 {
		return true
	}
	return m.closed(s, e, func(c int) bool { return s.older.at(c, r) == 0 || m.mutation == R2WithoutWait })
}

// Closed reports whether the view before the newest one can no longer grant leases. Every
// view change requires this.
func (m *Model) Closed(s *State) bool {
	return m.mutation == JoinUnclosed || m.closed(s, int(s.epoch), func(int) bool { return true })
}

// closed reports whether a majority of the previous view's voters has installed e and
// satisfies counts, or all confirmations of the previous view have expired.
func (m *Model) closed(s *State, e int, counts func(c int) bool) bool {
	if e == int(s.epoch) {
		if s.made == settled || s.forced || m.config.Horizon > 0 && int(s.made) >= m.config.Horizon {
			return true
		}
	}
	f := &m.facts[s.View(e-1)]
	if e == 1 || f.voterSet == 0 {
		return true
	}
	n := 0
	for c := range maxVoters {
		if f.voterSet.Has(c) && s.installed(c) >= e && counts(c) {
			n++
		}
	}
	return n >= int(f.quorum)
}

// MayWithdraw reports whether member i may be removed from the newest view because it has
// drained: it has installed a view that marks it as leaving, and holds nothing. There is
// no wait for its lease.
func (m *Model) MayWithdraw(s *State, i int) bool {
	if !s.Newest().Leaving().Has(i) || !m.Closed(s) {
		return false
	}
	knows := s.at[i] != gone && s.View(int(s.at[i])).Leaving().Has(i) || m.mutation == LeaveUninstalled
	return knows && (!s.active.Has(i) || m.mutation == LeaveHolding)
}

// MayJoin reports whether node j may be admitted next. A restarted process counts as a
// new node.
func (m *Model) MayJoin(s *State, j int) bool {
	return m.unused(s, j) && m.Closed(s)
}

func (m *Model) unused(s *State, j int) bool {
	if j >= m.config.Nodes || s.Newest().Members().Has(j) {
		return false
	}
	return s.at[j] == 0 && !s.used.Has(j) || m.mutation == NamesReused || m.mutation == EndedBefore && s.ended.Has(j)
}

// MayLeave reports whether member i may be marked as leaving next.
func (m *Model) MayLeave(s *State, i int) bool {
	return m.config.Leaving && s.Newest().Active().Has(i) && m.Closed(s)
}

// mayChange reports whether c is a valid next view change.
func (m *Model) mayChange(s *State, c change) bool {
	if !m.room(s) || c == (change{}) || c.remove&c.leave != 0 {
		return false
	}
	for i := range Nodes {
		if c.remove.Has(i) && !m.MayRemove(s, i) && !m.MayWithdraw(s, i) && !m.MayRemoveExited(s, i) ||
			c.join.Has(i) && !m.MayJoin(s, i) || c.leave.Has(i) && !m.MayLeave(s, i) {
			return false
		}
	}
	return m.keepsAMember(s.Newest(), c)
}

// keepsAMember reports false if c would empty the view by removing an active member.
// Only a graceful leave can produce an empty view.
func (m *Model) keepsAMember(v View, c change) bool {
	return after(v, c).Members() != 0 || v.Active() == 0
}

// room reports whether the bounds allow another view.
func (m *Model) room(s *State) bool {
	return int(s.epoch) < min(m.config.Window, MaxViews) && (m.endless || int(s.changes) < m.config.Changes)
}

// mayOverwrite implements the mutation BlindWrite. A node decided on c in the previous
// view and writes it now, without compare-and-swap.
func (m *Model) mayOverwrite(s *State, c change) bool {
	e := int(s.epoch) - 1
	if m.mutation != BlindWrite || e < 1 || !m.room(s) || c.join|c.leave != 0 || c.remove == 0 {
		return false
	}
	for i := range Nodes {
		if c.remove.Has(i) && !m.mayRemoveFrom(s, e, i) {
			return false
		}
	}
	return after(s.View(e), c).Members() != 0
}

// after returns the result of applying c to v.
func after(v View, c change) View {
	members := v.Members()&^c.remove | c.join
	return viewOf(members, (v.Leaving()|c.leave)&members)
}

// succeed makes v the newest view.
func (m *Model) succeed(s *State, v View) {
	s.epoch++
	s.setView(int(s.epoch), v)
	s.setConfirmation(int(s.epoch), 0)
	s.made, s.override, s.forced = 0, false, false
	if m.mutation != OverrideTimerCarried {
		s.wait = 0
	}
	m.begin(s, v.Members()&s.ended&^s.View(int(s.epoch)-1).Members())
	s.used |= v.Members()
	m.leaveView(s, Store)
	if !m.endless {
		s.changes++
	}
}
