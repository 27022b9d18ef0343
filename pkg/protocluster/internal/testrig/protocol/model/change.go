package model

// changeRules define when the next view may remove a member, admit a node or mark a member
// as leaving.
type changeRules struct {
	config *Config
	views  *viewTable
	leases *leaseRules
	exits  *exitRules
}

// mayRemove reports whether rules R1 to R3 allow member r to be removed from the newest
// view without its cooperation. R4, compare-and-swap, is modeled by making each change a
// single step.
func (cr *changeRules) mayRemove(s *State, r int) bool {
	e := int(s.epoch)
	return cr.mayRemoveFrom(s, e, r) && (cr.config.Mutation == NoR3 || s.made == settled || int(s.made) >= cr.config.Lease)
}

func (cr *changeRules) mayRemoveFrom(s *State, e, r int) bool {
	return s.View(e).Members().Has(r) && cr.exclusionHolds(s, e, r) && cr.closedTo(s, e, r)
}

// exclusionHolds implements R1: a majority of the view's voters has excluded r, and their
// grants to r from all epochs have expired. A voter that has exited never grants again, so
// it counts as excluding every member. That covers any exclusion that it had reported.
func (cr *changeRules) exclusionHolds(s *State, e, r int) bool {
	f := &cr.views[s.View(e)]
	n := 0
	for c := range maxVoters {
		excludes := s.installed(c) == e && s.marks.has(excluded, c, r)
		exited := s.ended.Has(c) && s.installed(c) == gone
		if f.voterSet.Has(c) && (excludes || exited) && cr.promiseOver(s, c, r) {
			n++
		}
	}
	return n >= int(f.exclude)
}

func (cr *changeRules) promiseOver(s *State, c, r int) bool {
	left := s.until.at(c, r)
	return left == 0 || s.marks.has(forgotten, c, r) || cr.config.Mutation == NoWait || cr.config.Mutation == WaitTooShort && left == 1
}

// closedTo implements R2: the previous view can no longer grant r a lease, and its
// earlier leases have expired. Only the grants that a voter had outstanding when it left
// that view matter.
func (cr *changeRules) closedTo(s *State, e, r int) bool {
	if cr.config.Mutation == NoR2 {
		return true
	}
	return cr.closed(s, e, func(c int) bool { return s.older.at(c, r) == 0 || cr.config.Mutation == R2WithoutWait })
}

// previousClosed reports whether the view before the newest one can no longer grant
// leases. Every view change requires this.
func (cr *changeRules) previousClosed(s *State) bool {
	return cr.config.Mutation == JoinUnclosed || cr.closed(s, int(s.epoch), func(int) bool { return true })
}

// closed reports whether a majority of the previous view's voters has installed e and
// satisfies counts, or all confirmations of the previous view have expired.
func (cr *changeRules) closed(s *State, e int, counts func(c int) bool) bool {
	if e == int(s.epoch) {
		if s.made == settled || s.forced || cr.config.Horizon > 0 && int(s.made) >= cr.config.Horizon {
			return true
		}
	}
	f := &cr.views[s.View(e-1)]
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

// mayWithdraw reports whether member i may be removed from the newest view because it has
// drained: it has installed a view that marks it as leaving, and holds nothing. There is
// no wait for its lease.
func (cr *changeRules) mayWithdraw(s *State, i int) bool {
	if !s.Newest().Leaving().Has(i) || !cr.previousClosed(s) {
		return false
	}
	knows := s.at[i] != gone && s.View(int(s.at[i])).Leaving().Has(i) || cr.config.Mutation == LeaveUninstalled
	return knows && (!s.active.Has(i) || cr.config.Mutation == LeaveHolding)
}

// mayRemoveExited reports whether member i may be removed from the newest view because its
// process has exited. There is no wait for its lease.
func (cr *changeRules) mayRemoveExited(s *State, i int) bool {
	return cr.config.Ending && s.Newest().Members().Has(i) && cr.exits.proven(s).Has(i) && cr.previousClosed(s)
}

// mayJoin reports whether node j may be admitted next. A restarted process counts as a
// new node.
func (cr *changeRules) mayJoin(s *State, j int) bool {
	return cr.unused(s, j) && cr.previousClosed(s)
}

func (cr *changeRules) unused(s *State, j int) bool {
	if j >= cr.config.Nodes || s.Newest().Members().Has(j) {
		return false
	}
	return s.at[j] == 0 && !s.used.Has(j) || cr.config.Mutation == NamesReused || cr.config.Mutation == EndedBefore && s.ended.Has(j)
}

// mayLeave reports whether member i may be marked as leaving next.
func (cr *changeRules) mayLeave(s *State, i int) bool {
	return cr.config.Leaving && s.Newest().Active().Has(i) && cr.previousClosed(s)
}

// mayChange reports whether c is a valid next view change.
func (cr *changeRules) mayChange(s *State, c change) bool {
	if !cr.room(s) || c == (change{}) || c.remove&c.leave != 0 {
		return false
	}
	for i := range Nodes {
		if c.remove.Has(i) && !cr.mayRemove(s, i) && !cr.mayWithdraw(s, i) && !cr.mayRemoveExited(s, i) ||
			c.join.Has(i) && !cr.mayJoin(s, i) || c.leave.Has(i) && !cr.mayLeave(s, i) {
			return false
		}
	}
	return c.keepsAMember(s.Newest())
}

// keepsAMember reports false if c would empty the view by removing an active member.
// Only a graceful leave can produce an empty view.
func (c change) keepsAMember(v View) bool {
	return after(v, c).Members() != 0 || v.Active() == 0
}

// room reports whether the bounds allow another view.
func (cr *changeRules) room(s *State) bool {
	return int(s.epoch) < min(cr.config.Window, MaxViews) && (cr.config.Changes == 0 || int(s.changes) < cr.config.Changes)
}

// mayOverwrite implements the mutation BlindWrite. A node decided on c in the previous
// view and writes it now, without compare-and-swap.
func (cr *changeRules) mayOverwrite(s *State, c change) bool {
	e := int(s.epoch) - 1
	if cr.config.Mutation != BlindWrite || e < 1 || !cr.room(s) || c.join|c.leave != 0 || c.remove == 0 {
		return false
	}
	for i := range Nodes {
		if c.remove.Has(i) && !cr.mayRemoveFrom(s, e, i) {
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
func (cr *changeRules) succeed(s *State, v View) {
	s.epoch++
	s.setView(int(s.epoch), v)
	s.setConfirmation(int(s.epoch), 0)
	s.made, s.override, s.forced = 0, false, false
	if cr.config.Mutation != OverrideTimerCarried {
		s.wait = 0
	}
	s.begin(v.Members() & s.ended &^ s.View(int(s.epoch)-1).Members())
	s.used |= v.Members()
	cr.leases.leaveView(s, Store)
	if cr.config.Changes > 0 {
		s.changes++
	}
}

// removals returns the members that may be removed for any reason.
func (cr *changeRules) removals(s *State) Set {
	var set Set
	for r := range Nodes {
		if s.Newest().Members().Has(r) && (cr.mayRemove(s, r) || cr.mayWithdraw(s, r) || cr.mayRemoveExited(s, r)) {
			set |= setOf(r)
		}
	}
	return set
}

func (cr *changeRules) joiners(s *State) Set {
	if s.Newest().Members().Len() == cr.config.Nodes || !cr.previousClosed(s) {
		return 0
	}
	return cr.unusedNodes(s)
}

func (cr *changeRules) unusedNodes(s *State) Set {
	var set Set
	for j := range cr.config.Nodes {
		if cr.unused(s, j) {
			set |= setOf(j)
		}
	}
	return set
}

func (cr *changeRules) leavers(s *State) Set {
	if !cr.config.Leaving || !cr.previousClosed(s) {
		return 0
	}
	return s.Newest().Active()
}
