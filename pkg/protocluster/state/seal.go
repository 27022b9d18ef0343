package state

import (
	"errors"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// An entry is a step that has ended. It shares no memory with the state, so it can be saved
// whatever later steps do.
type entry struct {
	changes

	ctx       actor.Context
	results   []result // to be reported once the changes are saved
	discarded bool     // the step made changes that are not kept
	stop      bool     // the state in memory is no longer usable

	attempted bool  // its save has already been attempted, so it is alone in its batch
	saveErr   error // the result of that

	savesAgain bool // its handler has saved before; set only if the activation is timed
}

// newEntry returns an empty entry, which recycle takes back once its results are reported.
func (k *keeper) newEntry(ctx actor.Context) *entry {
	e, _ := k.entries.Get().(*entry)
	if e == nil {
		e = new(entry)
	}
	e.ctx = ctx
	return e
}

func (k *keeper) recycle(e *entry) {
	clear(e.results)
	*e = entry{results: e.results[:0]}
	k.entries.Put(e)
}

// A result is an outcome that waits for a save.
type result struct {
	request *request // nil for an output that is simply passed on
	outcome commit.Outcome
	output        // the answer, if the outcome needs one
	cause   error // why the message failed, if it did
}

// A sealing is the work of turning a step into an entry.
type sealing struct {
	*activation

	step    *step
	outputs []output
	answer  int // index in outputs of the step's answer to its own message, or -1
	facts   commit.Step
	checked bool  // the state has been compared with its mark
	encoded image // if checked
	broken  error // why the state cannot be stored

	keys      []IndexKeys // nil unless the kind has indexes and the state has changed
	unchecked error       // why their claims could not be checked, which keeps them from being saved
}

// seal ends s and returns its entry, which the caller must pass to add. If s is paused and its
// changes cannot be stored, seal only sets s.invalid and returns nil.
func (a *activation) seal(s *step, end commit.End) *entry {
	x := sealing{activation: a, step: s, outputs: a.claim(s, end)}
	began := a.client.timing.own()
	x.describe(end)
	x.index()
	e := a.newEntry(s.ctx)
	message := s.Message
	plan := message.End(x.facts)
	if err := x.applyClaims(e, plan); err != nil {
		if s.invalid = fmt.Errorf("state: save %s: %w: %w", a.client.id, ErrRefused, err); end == commit.Paused {
			a.unclaim(s, x.outputs)
			return nil
		}
		x.facts.End, x.facts.Changed, message = commit.Invalid, x.facts.Changed || x.broken != nil, s.Message
		plan = message.End(x.facts)
		_ = x.apply(e, plan) // an invalid step stores nothing
	}
	a.client.timing.sealed(began, e, end == commit.Paused)
	a.client.timing.unsaved(a.state.draft.consumed)
	a.mu.Lock()
	s.Message = message
	a.requests.forgetSchedules(&e.changes)
	a.mu.Unlock()
	x.report(e, plan)
	a.noteStep(s.request.ctx, !e.empty())
	if s.posted != nil {
		a.advance(s, plan, x.facts)
	}
	if e.erase {
		a.forgetErased(s.request)
		a.replies.ahead = nil
	}
	return e
}

// describe determines the facts about the step.
func (x *sealing) describe(end commit.End) {
	s := x.step
	x.facts = commit.Step{End: end, Pending: s.pending > 0, Harmless: x.noSideEffects || s.readOnly}
	if x.answer = s.answerIn(x.outputs); x.answer >= 0 {
		x.facts.Answer = x.outputs[x.answer].classify()
	}
	if s.filtered && x.facts.Answer == commit.Error {
		x.facts.Answer = commit.Filtered
	}
	if s.call != nil {
		s.call.nested.describe(&x.facts, x.noSideEffects)
		if x.facts.Answer == commit.Error && s.call.causedByLibrary(s.ctx, x.answerError()) {
			x.facts.Answer = commit.Transient
		}
	}
	if s.notUndone && s.invalid == nil && !x.facts.Answer.Failure() {
		s.invalid = fmt.Errorf("state: %s: %w: %w", x.client.id, ErrRefused, errNotUndone)
	}
	// A posted message whose handler has seen that a key is taken may end itself, which discards its changes too.
	givesUp := s.posted != nil && s.Undoable() && x.facts.Answer == commit.Final && errors.Is(s.invalid, ErrDuplicate)
	if s.invalid != nil && end != commit.Panicked && !givesUp {
		x.facts.End = commit.Invalid
	}
	s.saves = s.saves || end == commit.Paused || x.state.draft.erase // even in a Manual kind
	if x.checked = end != commit.Panicked && x.mustCheck(); !x.checked {
		x.facts.Changed = x.facts.End == commit.Invalid || end == commit.Panicked // it may have
		return
	}
	x.encoded, x.broken = x.state.encode()
	x.facts.Changed = x.broken != nil || s.notUndone || x.state.changedSince(&s.start, x.encoded)
	if x.facts.Changed && s.audited {
		x.reportWrite(s.ctx)
	}
}

// answerError returns the step's answer to its own message, if that is an error.
func (x *sealing) answerError() (err error) {
	if x.answer >= 0 {
		err, _ = x.outputs[x.answer].Message.(error)
	}
	return err
}

// mustCheck reports whether the state has to be encoded to look for changes. Even a read-only step
// must save the state together with anything else that it stores.
func (x *sealing) mustCheck() bool {
	s := x.step
	if !s.saves {
		return s.posted != nil
	}
	arrival := s.arrival
	return !s.readOnly || s.audited || x.facts.End != commit.Returned || x.facts.Answer.Failure() || !x.state.draft.empty() ||
		arrival != commit.OneWay && arrival != commit.Request && arrival != commit.Generated
}

// apply moves the changes of the step to e or discards them, and adds the record that plan asks
// for. If they cannot be stored, it returns an error and has no effect.
func (x *sealing) apply(e *entry, plan commit.Plan) error {
	s, w := x.step, &x.state
	var record changes
	if s.call != nil {
		if err := x.recordAnswer(&record, plan); err != nil {
			return err
		}
	}
	switch {
	case !plan.Keep:
		if x.facts.Changed && x.facts.End != commit.Panicked {
			e.discarded, e.stop = true, !x.discard(s, &s.start)
		}
		x.retiring = x.retiring || x.facts.End == commit.Invalid && !x.rollback && !s.follows
	case !s.saves: // a Manual kind, which has no keys
		s.posted.record(&w.draft, plan.Store)
		return nil
	case x.broken != nil:
		return x.broken
	case x.checked:
		var err error
		if e.changes, err = w.take(x.encoded); err != nil {
			return err
		}
		if x.keys != nil {
			e.keys, w.index.taken = x.keys, x.keys
		}
	}
	e.replies = record.replies // a draft has none
	s.posted.record(&e.changes, plan.Store)
	w.recordOccurrence(s, &e.changes, plan.Then)
	return nil
}

// recordAnswer adds to c what plan stores under the key of the step's request.
func (x *sealing) recordAnswer(c *changes, plan commit.Plan) error {
	s := x.step
	if plan.Store == commit.Nothing {
		return nil
	}
	var answer any
	if x.answer >= 0 {
		answer = x.outputs[x.answer].reply(plan.Then)
	}
	r, err := s.call.encode(plan.Store, answer, x.client.node.Remote().Types())
	// Without a key of the caller's, a request that changes nothing works with any reply.
	if err != nil && (s.arrival == commit.Keyed || plan.Keep && x.facts.Changed || !s.Traceless()) {
		return err
	}
	c.replies = append(c.replies, r)
	return nil
}

// report adds the outcome of the step and its other outputs to e.
func (x *sealing) report(e *entry, plan commit.Plan) {
	s := x.step
	void := !plan.Keep && x.facts.Changed // its outputs may reveal what was discarded
	if x.gate != nil {
		x.gate.EndStep(!void)
	}
	own := result{request: s.request, outcome: plan.Then, cause: x.cause()}
	answered := slices.Contains([]commit.Outcome{commit.Send, commit.SendAsError, commit.Relay}, plan.Then)
	if answered {
		own.output = x.outputs[x.answer]
	}
	e.results = append(e.results, own)
	for i, o := range x.outputs {
		switch {
		case o.answers != s.request:
			x.answerOther(e, o, void || o.void)
		case answered && i == x.answer, void, x.facts.End == commit.Paused, o.next == nil:
		case s.arrival != commit.Reminder || o.forwards():
			e.results = append(e.results, result{output: o})
		}
	}
	x.replies.index(e.replies)
	x.state.complete(&e.changes, !e.stop && x.facts.End != commit.Panicked)
}

// cause returns the reason that the step's message has failed, if it has. For a posted message or
// reminder, that may lie in an earlier step.
func (x *sealing) cause() error {
	s := x.step
	var err error
	switch {
	case x.facts.End == commit.Panicked:
		err = errPanicked
	case s.invalid != nil:
		err = s.invalid
	case x.facts.Answer.Failure():
		err = x.answerError()
	}
	return s.failedWith(err)
}

// answerOther adds to e an answer that the step gave to the caller of another message.
func (x *sealing) answerOther(e *entry, o output, void bool) {
	if void {
		if o.answers == nil && !o.caller().IsFuture() {
			return
		}
		o = output{answers: o.answers, from: o.from, to: o.caller(), next: o.next, Envelope: actor.Envelope{Message: errVoid()}}
	}
	r := o.answers
	if r == nil {
		e.results = append(e.results, result{output: o})
		return
	}
	x.mu.Lock()
	plan := r.Answer(o.classify(), r.pending > 0)
	x.mu.Unlock()
	switch plan.Store {
	case commit.Nothing:
	case commit.Consumed:
		r.posted.record(&e.changes, plan.Store)
	default:
		stored, _ := r.call.encode(plan.Store, o.reply(plan.Then), x.client.node.Remote().Types()) // the key alone, after an error
		e.replies = append(e.replies, stored)
	}
	if r.posted != nil && plan.Then != commit.Wait {
		x.finishAttempt(r.posted, plan.Then)
	}
	cause, _ := o.Message.(error)
	e.results = append(e.results, result{request: r, outcome: plan.Then, output: o, cause: r.failedWith(cause)})
}
