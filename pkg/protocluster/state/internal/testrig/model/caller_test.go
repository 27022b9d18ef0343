package model_test

import "slices"

// A caller is the model of one call to cluster.Request, with its retries.
type caller struct {
	told    answer // "" until the call returns
	waiting bool   // its current attempt has been taken up, so it won't start a run
	unsure  bool   // an attempt had an unknown outcome
}

// queued returns a caller of s whose attempt is waiting to be handled, or nil.
func (s *subject) queued() *caller {
	for _, c := range s.callers {
		if c.told == "" && !c.waiting {
			return c
		}
	}
	return nil
}

// tell sends a to the caller of the current run of s, unless it has been answered. A repeat that
// arrived in time receives the same answer, and one that didn't is left to answerRepeats.
func (m *model) tell(s *subject, a answer) {
	first := s.run.caller
	if first == nil {
		return
	}
	s.run.caller = nil
	if c := s.queued(); c != nil && m.stored.keys[s.index] != a && m.either() {
		m.receive(s, c, a)
	}
	m.receive(s, first, a)
}

// receive ends the current attempt of c.
func (m *model) receive(s *subject, c *caller, a answer) {
	c.waiting = m.cut
	switch {
	case m.cut, c.told != "", a == rejected:
	case a == unknown && s.keyed:
		c.unsure = true
	case a == notDelivered && c.unsure:
		c.told = unknown
	default:
		c.told = a
	}
}

// answerRepeats is the table "A repeat of a key". It leaves the repeats that wait or run the handler.
func (m *model) answerRepeats() {
	for _, s := range m.subjects {
		key := m.stored.keys[s.index]
		for c := s.queued(); c != nil && key != "" && (key != keyOnly || s.run == nil); c = s.queued() {
			if key == keyOnly {
				c.told = unknown
			} else {
				m.receive(s, c, key)
			}
		}
	}
}

// reconnect breaks the connection, which leaves the outcome of every attempt unknown. A request that follows a one-way message
// has made none, because it waits until that is confirmed.
func (m *model) reconnect() {
	m.cut = false
	for _, s := range m.subjects {
		if s.arrival == oneWay {
			return
		}
		for _, c := range s.callers {
			m.receive(s, c, unknown)
			c.waiting = s.run != nil && s.run.caller == c // its retry waits for the same answer
		}
	}
}

// repeat adds a caller for each message that has its own key.
func (m *model) repeat(what happening) {
	for _, s := range m.subjects {
		switch {
		case !s.arrival.hasOwnKey():
		case what == repeats:
			s.callers = append(s.callers, new(caller))
		case m.stored.keys[s.index] != "":
			s.callers = append(s.callers, &caller{told: keyReused})
		default:
			s.callers = append(s.callers, &caller{told: freshReply})
		}
	}
}

// answered lists the messages that have a caller with a reply or an ordinary error.
func (m *model) answered() string {
	text := "answered="
	for _, s := range m.subjects {
		if slices.ContainsFunc(s.callers, func(c *caller) bool { return c.told.isPlain() }) {
			text += string(rune('a' + s.index))
		}
	}
	return text
}
