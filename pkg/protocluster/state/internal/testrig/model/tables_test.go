package model_test

import (
	"slices"
	"strings"
)

const (
	maxAttempts = 10

	// keyOnly is stored under the key of a request that has no stored answer.
	keyOnly answer = "key"
)

// step runs step n of s, saves it, and sends its answers.
func (m *model) step(s *subject, n int) {
	r, script, end, last := s.run, s.steps[n], s.endAfter(n, s.ended[n]), n == len(s.steps)-1
	s.ended[n]++
	r.next, r.awaits = n+1, ""
	if r.failure == "" && end.in(fail, final, reject, busy, passOn, panics, nan, badPost, poison) {
		r.failure = end
	}
	m.outcome.saw += " " + string(replyOf(m.visible.state))
	m.call(s, script.call)
	after := m.change(s, n, end)
	if end == poison {
		defer m.awaitRefusal(s, n, after)
	}

	var others []*subject // whose saved senders this step answers
	for _, o := range m.subjects {
		if last && o.run != nil && o.run.awaits == park {
			others = append(others, o)
			m.decideParked(o, r.discarding && (after != m.visible || end == panics || m.either()))
		}
	}
	switch {
	case script.link == stash:
		r.awaits = stash
	case end.in(forward, bounce) && (s.arrival.isRequest() || s.arrival == reminder), end.in(goroutine, park) && s.arrival.isRequest():
		r.awaits = end
	}
	answers := s.arrival.isRequest() && r.answer == "" && end != "" && r.awaits == ""
	if answers {
		r.answer = m.answerOf(s, end, after.state)
	}
	m.storeKey(s, answers, last)
	completesReminder := s.arrival == reminder && r.kept && r.awaits == ""
	if (s.arrival.isPosted() || completesReminder) && last && (r.failure == "" || r.failure == final) {
		m.visible.deleted[s.index] = true
	}

	saved := m.save(s, n)
	for _, o := range others {
		m.conclude(o, saved)
	}
	if answers && (r.answer == rejected || r.answer == notDelivered) && (saved || m.either()) {
		s.charged = false // its calls get new keys
	}
	if end.in(forward, bounce) && (saved || s.arrival == oneWay || !s.arrival.isRequest() && m.either()) {
		s.forwards++
	}
	if !saved {
		r.saveFailed = true
		return
	}
	if answers {
		m.tell(s, r.answer)
	}
	if last && r.awaits == "" {
		m.finish(s)
	}
}

// awaitRefusal lets the rest of a batch see a step that the store is going to refuse. Those steps
// have failed saves.
func (m *model) awaitRefusal(s *subject, n int, after data) {
	if _, shared := m.sharesTransaction(s, n); m.failing || shared && m.either() {
		m.skipping = m.skipping || !m.failing
		m.visible, m.failing = after, true
		m.visible.deleted[s.index] = s.arrival.isPosted()
	}
}

// call makes a nested call.
func (m *model) call(s *subject, call word) {
	r := s.run
	if call == charge && !s.charged {
		s.charges++
		s.charged = s.keyed
	}
	if call != "" && call != slow {
		r.unanswered = call.in(timeout, chargeTimeout, notifyTimeout)
		r.unsafe = r.unsafe || call.in(notify, notifyTimeout, callBack)
	}
}

// change keeps or discards the changes of step n. It returns the data as the handler left it.
func (m *model) change(s *subject, n int, end word) (after data) {
	edit, posts := m.changeOf(s.index, n)
	after = m.apply(m.visible, edit)
	after.posts += posts
	if end == poison {
		after = m.apply(after, "!")
	}
	r, changed := s.run, after != m.visible || end.in(nan, badPost)
	r.discarding = r.discarding || discards(end)
	if r.discarding {
		m.mustStop = m.mustStop || end == panics
		m.mayStop = m.mayStop || end.in(panics, poison)
		return after
	}
	m.visible, r.kept = after, r.kept || changed
	continues := n < len(s.steps)-1
	if changed && (s.arrival.isPosted() && continues || s.arrival == reminder && (continues || end.in(forward, bounce))) {
		m.visible.begun[s.index] = true
	}
	return after
}

// discards is the column "Its changes" of the tables.
func discards(end word) bool {
	return end.in(panics, nan, badPost, poison, fail, final, reject, busy, passOn)
}

func (m *model) apply(d data, edit string) data {
	if m.journal {
		d.events += edit
	}
	if mark, removes := strings.CutPrefix(edit, "-"); removes {
		d.state = strings.Replace(d.state, mark, "", 1)
	} else {
		d.state += mark
	}
	return d
}

// answerOf is the column "The caller receives".
func (m *model) answerOf(s *subject, end word, state string) answer {
	switch end {
	case reply, alias:
		return replyOf(state)
	case panics:
		return panicError
	case nan, badPost, poison:
		return refused
	case reject, busy:
		if !s.run.kept {
			return map[word]answer{reject: rejected, busy: notDelivered}[end]
		}
	}
	return ordinaryError
}

// storeKey is the column "Stored under an idempotency key".
func (m *model) storeKey(s *subject, answers, last bool) {
	r, key := s.run, &m.visible.keys[s.index]
	switch {
	case !s.keyed:
	case answers && r.answer == rejected:
		*key = ""
	case answers && r.answer.isPlain() && (!last && !r.discarding || !m.leavesUnstored(s)):
		*key = r.answer
	case *key == "" && (r.kept || r.awaits.in(forward, bounce) || r.awaits.in(goroutine, park) && !m.isHarmless(s)):
		*key = keyOnly
	}
}

// leavesUnstored is the list of cases in which an answer is left unstored.
func (m *model) leavesUnstored(s *subject) bool {
	r := s.run
	switch {
	case r.kept || r.awaits != "":
		return false
	case r.answer == ordinaryError && r.failure != final && r.unanswered && !r.unsafe:
		return true
	}
	// A retry after a rejection may count as the first attempt.
	return m.isHarmless(s) && s.arrival == request && !s.callers[0].unsure && (s.runs == 1 || m.either())
}

// isHarmless reports whether the handler of s is declared to have no side effects.
func (m *model) isHarmless(s *subject) bool { return m.pure || s.has(readOnly) && !s.run.unsafe }

// finish ends the run of s, whose steps have all been saved.
func (m *model) finish(s *subject) {
	if failure := s.run.failure; failure != "" && failure != final {
		s.due = s.arrival == reminder && !m.visible.begun[s.index]
		if s.arrival.isPosted() {
			s.attempts++
		}
	}
	s.run = nil
}

// decideParked decides the answer to s, which another message's step has sent to its saved sender.
func (m *model) decideParked(s *subject, discarded bool) {
	if s.run.answer = lateReply; discarded {
		s.run.answer = unknown
	}
	s.run.awaits = reply // it awaits only the save
	m.storeKey(s, true, true)
}

// answerLate handles the answer of another actor, a goroutine or a timer.
func (m *model) answerLate(s *subject) {
	r := s.run
	if r.saveFailed {
		return
	}
	r.answer = m.lateAnswerOf(s)
	if r.awaits == bounce {
		r.failure = bounce
	}
	if s.arrival == reminder && r.kept && r.failure == "" {
		m.visible.deleted[s.index] = true
	}
	if r.awaits.in(forward, goroutine) && m.stored.keys[s.index] == keyOnly {
		m.tell(s, r.answer) // without waiting for the save
	}
	if m.stalled && slices.ContainsFunc(m.subjects, func(o *subject) bool { return o.has(panics) }) && m.either() {
		m.conclude(s, true) // the step that it waits for panics, so the answer is not stored
		return
	}
	m.storeKey(s, true, true)
	m.conclude(s, m.save(s, len(s.steps)-1))
}

func (m *model) lateAnswerOf(s *subject) answer {
	switch {
	case s.run.awaits != bounce:
		return lateReply
	case s.run.kept, s.keyed && s.has(charge, notify, chargeTimeout, notifyTimeout, callBack):
		return ordinaryError
	}
	return rejected
}

// conclude sends an answer that came from outside the steps of s, if it has been saved.
func (m *model) conclude(s *subject, saved bool) {
	if s.run.saveFailed = !saved; saved {
		m.tell(s, s.run.answer)
		m.finish(s)
	}
}
