package model

// overrideRules define when a view may be replaced without a majority of its voters.
type overrideRules struct {
	config  *Config
	views   *viewTable
	exits   *exitRules
	changes *changeRules
}

// mayIntend reports whether an override intent may be written to the store.
func (o *overrideRules) mayIntend(s *State) bool {
	return o.config.Override && !s.override && o.changes.room(s)
}

// intend declares an override. Reads no longer confirm the view.
func (o *overrideRules) intend(s *State) {
	s.override = true
	if s.wait == 0 || o.config.Mutation != OverrideTimerKept && o.config.Mutation != OverrideTimerCarried {
		s.wait = 1
	}
}

// mayCancel reports whether the pending override may be canceled.
func (o *overrideRules) mayCancel(s *State) bool { return o.config.Cancel && s.override }

// cancel cancels the override, so reads confirm the view again. A later override starts a
// new wait.
func (o *overrideRules) cancel(s *State) {
	s.override = false
	s.setConfirmation(int(s.epoch), 0)
	if o.config.Mutation != OverrideCancelIgnored && o.config.Mutation != OverrideTimerKept {
		s.wait = 0
	}
}

// mayForce reports whether an override may write a view of survivors, which can include
// new nodes. The intent must have been pending for so long that every confirmation of the
// newest view has expired, unless the override is unopposed.
func (o *overrideRules) mayForce(s *State, survivors Set) bool {
	v := s.Newest().Members()
	if survivors == 0 || survivors == v || !o.changes.room(s) {
		return false
	}
	for j := range Nodes {
		if (survivors &^ v).Has(j) && !o.changes.unused(s, j) {
			return false
		}
	}
	stands := s.wait > 0 && (s.override || o.config.Mutation == OverrideCancelIgnored)
	return stands && (int(s.wait)-1 >= o.config.Horizon || o.config.Mutation == OverrideNoWait) || o.unopposed(s, survivors)
}

func (o *overrideRules) force(s *State, survivors Set) {
	o.changes.succeed(s, viewOf(survivors, s.Newest().Leaving()&survivors))
	s.forced = o.config.Variant&OverrideCloses != 0
}

// unopposed reports whether an override may skip its wait. Every dropped member must have
// exited. If any member survives, so many voters must have exited that no lease can be
// granted in its view.
func (o *overrideRules) unopposed(s *State, survivors Set) bool {
	v := s.Newest()
	ended := o.exits.proven(s) & v.Members()
	if !o.config.Ending || ended == 0 || survivors&s.ended != 0 {
		return false
	}
	if v.Members()&^survivors&^ended != 0 && o.config.Mutation != EndedOne {
		return false
	}
	voting := o.views.voters(v) &^ ended
	return v.Members()&survivors == 0 || voting.Len() < int(o.views[v].quorum) && o.changes.previousClosed(s)
}
