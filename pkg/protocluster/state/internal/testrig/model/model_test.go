package model_test

import (
	"fmt"
	"iter"
	"slices"
)

// A model is one possible course of a history. It handles one step at a time, and saves each step
// on its own. This file follows the schedule, and tables_test.go decides what each step does.
type model struct {
	*history
	schedule []event     // the events that are yet to happen
	either   func() bool // decides where the contract allows two results
	outcome  outcome

	subjects []*subject
	stored   data // in the store
	visible  data // as the activation sees it

	failing  bool // a save has failed, so the steps from there on have failed saves
	skipping bool // the steps from here on are not part of that save
	unheld   bool // that save has a step without a caller, so it must not give up
	applying bool // the store is applying those saves nevertheless
	mayStop  bool // the activation has a reason to stop
	mustStop bool // it must not start another handler
	stalled  bool // a save has waited for the store, so a late answer may have arrived during a step
	cut      bool // answers are being lost
}

// data is what a save writes.
type data struct {
	state, events, posts string

	keys    [maxMessages]answer // keyOnly, or a stored answer
	begun   [maxMessages]bool   // a posted message or reminder has saved changes before its last step
	deleted [maxMessages]bool   // a posted message is done, or a reminder that has made changes
}

// A subject is the progress of one message.
type subject struct {
	*message
	*result
	index   int
	keyed   bool
	callers []*caller
	due     bool // a one-way message or reminder is waiting for its handler
	run     *run // the handler is in progress
	runs    int
	ended   [2]int // how often each step has ended
	charged bool   // the derived key of its nested call has a stored reply
}

// A run is one run of a handler, with its continuations.
type run struct {
	caller  *caller
	next    int    // the step that comes next
	awaits  word   // stash, or the end that leaves the answer to another actor, goroutine or message
	failure word   // the first end that was a failure
	answer  answer // it has been decided, but not necessarily sent

	discarding bool // its changes are being discarded
	kept       bool // it has changes that were not discarded
	written    bool // some of them are in the store
	saveFailed bool
	skipped    bool // that is because of the save of an earlier step
	unanswered bool // its last call got no answer
	unsafe     bool // it has made a call that is not safe to repeat
}

// outcomes yields what the contract allows for h, given the schedule. It runs the model once for
// each sequence of decisions.
func outcomes(h *history, schedule []event) iter.Seq[outcome] {
	return func(yield func(outcome) bool) {
		var decisions []bool
		for {
			used := 0
			either := func() bool {
				if used++; used > len(decisions) {
					decisions = append(decisions, false)
				}
				return decisions[used-1]
			}
			if !yield(newModel(h, schedule, either).play()) {
				return
			}
			for len(decisions) > 0 && decisions[len(decisions)-1] {
				decisions = decisions[:len(decisions)-1]
			}
			if len(decisions) == 0 {
				return
			}
			decisions[len(decisions)-1] = true
		}
	}
}

func newModel(h *history, schedule []event, either func() bool) *model {
	m := &model{history: h, schedule: schedule, either: either, cut: h.fault == lostReply}
	for i, message := range h.messages {
		s := &subject{message: message, result: &m.outcome.results[i], index: i, keyed: h.dedupe && message.arrival.isRequest()}
		switch s.arrival {
		case request, ownKey:
			s.callers = []*caller{{}}
		case twice:
			s.callers = []*caller{{}, {}}
		case oneWay, reminder:
			s.due = true
		}
		m.subjects = append(m.subjects, s)
	}
	return m
}

// play follows the schedule to its end.
func (m *model) play() outcome {
	for n := 1; len(m.schedule) > 0; n++ {
		e := m.schedule[0]
		m.schedule = m.schedule[1:]
		if problem := m.happen(e); problem != "" {
			return outcome{violation: fmt.Sprintf("not event %2d (%v), because %s", n, e, problem)}
		}
		m.answerRepeats()
	}
	for _, s := range m.subjects {
		var answers []answer
		for _, c := range s.callers {
			answers = append(answers, c.told)
		}
		inOutbox := s.arrival.isPosted() || m.stored.begun[s.index]
		s.told, s.left = joinAnswers(s.arrival, answers), inOutbox && !m.stored.deleted[s.index]
		if s.left && m.isParked(s) {
			s.parked, s.attempts = true, 0
		}
	}
	reminders := []byte(m.stored.posts)
	slices.Sort(reminders)
	m.outcome.events, m.outcome.posts, m.outcome.reminders = m.stored.events, m.stored.posts, string(slices.Compact(reminders))
	return m.outcome
}

// happen applies e, or returns why the contract doesn't allow it.
func (m *model) happen(e event) (problem string) {
	switch s := m.subjects[e.message]; e.what {
	case stepEnds:
		if problem = m.admit(s, e.step); problem == "" {
			m.step(s, e.step)
		}
	case waitEnds:
		m.outcome.saw += " " + m.answered()
	case lateAnswer:
		if s.run != nil && s.runs == e.run && s.run.awaits.in(forward, bounce, goroutine, park) {
			m.answerLate(s)
		}
	case saveFails:
		if m.applying, m.skipping, m.mustStop = false, true, true; !m.failing {
			return "no step is being saved"
		}
		if m.unheld {
			return "a save without a caller waits for the store"
		}
	case saveStalls:
		isHeld := func(s *subject) bool {
			continuesAfterReply := len(s.steps) > 1 && s.steps[0].end == reply
			return s.runs > 0 && (s.arrival.isHeld() || continuesAfterReply || s.has(park)) // a timer's message may answer it
		}
		if m.stalled = true; !slices.ContainsFunc(m.subjects, isHeld) {
			return "only a save without a caller waits for the store"
		}
	case saveRefused:
		m.mustStop = m.mustStop || m.failing
	case stops:
		if !m.mayStop {
			return "the activation has no reason to stop"
		}
		m.stop()
	case crashes:
		m.crash()
	case reconnects:
		m.reconnect()
	case repeats, reusesKeys:
		m.repeat(e.what)
	case inspects:
		m.outcome.saw += " " + string(replyOf(m.visible.state))
		m.mayStop = true
		return m.unfinished()
	}
	return problem
}

// admit checks that step n of s may run, and begins a run if it is the first.
func (m *model) admit(s *subject, n int) (problem string) {
	first := 0
	if s.runs > 0 && s.has(stash) {
		first = 1
	}
	switch {
	case s.run != nil && s.run.next == n:
		if s.run.awaits == stash {
			s.runs++
		}
		return ""
	case s.run != nil || n != first:
		return "the step is out of turn"
	case m.mustStop && (!m.failing || s.steps[n].call == ""): // a save may fail while a handler waits for its call
		return "the activation must be replaced first"
	case !m.isWaiting(s):
		return "the handler must not run now"
	}
	s.run, s.due = &run{caller: s.queued()}, false
	s.runs++
	if s.run.caller != nil {
		s.run.caller.waiting = true
	}
	return ""
}

// isWaiting reports whether s is to be passed to the handler.
func (m *model) isWaiting(s *subject) bool {
	if !s.arrival.isPosted() {
		return s.due || s.queued() != nil
	}
	for _, earlier := range m.subjects[:s.index] {
		stashed := earlier.run != nil && earlier.run.awaits == stash
		if earlier.arrival == s.arrival && !m.visible.deleted[earlier.index] && !m.visible.begun[earlier.index] && !stashed {
			return false
		}
	}
	return !m.visible.deleted[s.index] && !m.isParked(s)
}

// isParked reports whether s is parked, given that it is posted and neither done nor in progress.
func (m *model) isParked(s *subject) bool {
	return s.attempts >= maxAttempts || m.visible.begun[s.index]
}

// unfinished returns what should have happened by the time that all is quiet.
func (m *model) unfinished() (problem string) {
	for _, s := range m.subjects {
		if s.run != nil || m.isWaiting(s) {
			return fmt.Sprintf("%c must be handled first", 'a'+s.index)
		}
	}
	if m.mustStop {
		return "the activation must be replaced first"
	}
	return ""
}

// save saves the current step, and reports whether that succeeded. The model knows only one thing
// about batches: a failed save may take the steps before it along.
func (m *model) save(s *subject, n int) bool {
	if !m.failing {
		if next, shared := m.sharesTransaction(s, n); shared && next == saveFails && m.either() {
			m.failing, m.mayStop, m.applying = true, true, m.fault == unconfirmed
		}
	}
	if m.failing && !s.run.saveFailed {
		s.run.skipped = m.skipping
	}
	m.unheld = m.unheld || m.failing && !m.skipping && m.fault != takeover && s.arrival.isHeld() && s.run.kept
	if !m.failing || m.applying {
		m.stored = m.visible
		s.run.written = s.run.kept
	}
	return !m.failing
}

// sharesTransaction finds the next event that is not part of a step, and reports whether step n
// of s may be in one transaction with all the steps before that event.
func (m *model) sharesTransaction(s *subject, n int) (next happening, shared bool) {
	for _, e := range m.schedule {
		switch other := m.subjects[e.message]; {
		case e.what == waitEnds || e.what == lateAnswer:
		case e.what != stepEnds:
			return e.what, true
		case s.steps[n].link == save || !m.batch:
			return "", false
		default:
			s, n = other, e.step
		}
	}
	return "", false
}
