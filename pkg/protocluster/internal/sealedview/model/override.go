package model

// mayIntend reports whether an override intent may be written to the store.
func (m *Model) mayIntend(s *State) bool {
	return m.config.Override && !s.override && m.room(s)
}

// intend declares an override. Reads no longer confirm the view.
func (m *Model) intend(s *State) {
	s.override = true
	if s.wait == 0 || m.mutation != OverrideTimerKept && m.mutation != OverrideTimerCarried {
		s.wait = 1
	}
}

// mayCancel reports whether the pending override may be canceled.
func (m *Model) mayCancel(s *State) bool { return m.config.Cancel && s.override }

// cancel cancels the override, so reads confirm the view again. A later override starts a
// new wait.
func (m *Model) cancel(s *State) {
	s.override = false
	s.setConfirmation(int(s.epoch), 0)
	if m.mutation != OverrideCancelIgnored && m.mutation != OverrideTimerKept {
		s.wait = 0
	}
}

// MayForce reports whether an override may write a view of survivors, which can include
// new nodes. The intent must have been pending for so long that every confirmation of the
// newest view has expired, unless the override is unopposed.
func (m *Model) MayForce(s *State, survivors Set) bool {
	v := s.Newest().Members()
	if survivors == 0 || survivors == v || !m.room(s) {
		return false
	}
	for j := range Nodes {
		if (survivors &^ v).Has(j) && !m.unused(s, j) {
			return false
		}
	}
	stands := s.wait > 0 && (s.override || m.mutation == OverrideCancelIgnored)
	return stands && (int(s.wait)-1 >= m.config.Horizon || m.mutation == OverrideNoWait) || m.unopposed(s, survivors)
}

func (m *Model) force(s *State, survivors Set) {
	m.succeed(s, viewOf(survivors, s.Newest().Leaving()&survivors))
	s.forced = m.config.Variant&OverrideCloses != 0
}
