package model_test

// This file is the part of the model for the sections "Failed steps" and "Failed saves".

// stop ends the activation. The next one starts from the stored state.
func (m *model) stop() {
	for _, s := range m.subjects {
		switch r := s.run; {
		case r == nil:
			s.due = s.due || m.hasReminder(s) && m.either() // its completion may not have been recorded
		case r.awaits == stash && m.either(): // the message is passed on to the next activation
			if r.saveFailed && m.either() {
				m.tell(s, unknown)
			}
			r.saveFailed = false
		case m.runsAgain(s):
			s.run, s.due = nil, true
		case r.saveFailed:
			m.failSave(s)
		default:
			m.interrupt(s)
		}
	}
	m.visible, m.failing, m.mayStop, m.mustStop = m.stored, false, false, false
	m.skipping = false
}

// runsAgain reports whether s is a one-way message that the section "Batches" passes to the next activation.
func (m *model) runsAgain(s *subject) bool {
	r := s.run
	followsFailedSave := r.failure == panics && s.has(save) // so the panic may be due to that
	return m.batch && s.arrival == oneWay && r.skipped && !r.written && (followsFailedSave || !r.failure.in(panics, nan, badPost))
}

// failSave is the table "Failed saves".
func (m *model) failSave(s *subject) {
	r := s.run
	switch {
	case r.answer != "" && !r.answer.isPlain() && m.either(): // the answer doesn't depend on the save
		m.tell(s, r.answer)
	case r.awaits.in(forward, bounce, goroutine) && m.either(): // nor does one from outside
		m.interrupt(s)
	case m.pure && !r.written && (m.fault != unconfirmed && r.awaits == "" || m.either()):
		m.tell(s, rejected)
	default:
		m.tell(s, unknown)
	}
	if s.run != nil {
		m.abandon(s)
	}
}

// interrupt ends a run that is waiting for a continuation or for an answer from outside.
func (m *model) interrupt(s *subject) {
	r := s.run
	switch {
	case r.awaits.in(forward, bounce, goroutine) && m.either(): // the answer arrives nevertheless
		if m.tell(s, m.lateAnswerOf(s)); r.awaits == forward {
			s.run = nil
			return
		}
	case r.awaits == park && r.caller.waiting && m.either(): // the sender was in the actor's own fields, so the caller times out
		for _, c := range s.callers {
			if c.told == "" && (c == r.caller || m.either()) {
				c.told = unknown
			}
		}
	default:
		m.tell(s, unknown)
	}
	m.abandon(s)
}

// abandon ends a run that didn't finish. That is not a failed attempt, unless the handler failed too.
func (m *model) abandon(s *subject) {
	if s.arrival.isPosted() && s.run.failure != "" && !m.stored.deleted[s.index] && m.either() {
		s.attempts++
	}
	s.run, s.due = nil, m.hasReminder(s)
}

// hasReminder reports whether s is a reminder that no save has completed.
func (m *model) hasReminder(s *subject) bool {
	return s.arrival == reminder && !m.stored.deleted[s.index] && !m.stored.begun[s.index]
}

// crash kills the member.
func (m *model) crash() {
	for _, s := range m.subjects {
		if s.run != nil {
			m.tell(s, unknown)
			m.abandon(s)
		}
	}
	m.stop()
	m.mayStop = true // the killed actor still receives Stopped
}
