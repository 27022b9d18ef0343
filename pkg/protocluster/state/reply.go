package state

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/detach"
)

// An output is a reply or a forwarded request that may reveal the state, and so waits until that
// is saved.
type output struct {
	actor.Envelope

	answers *request // nil if the activation no longer tracks the request
	from    actor.Context
	to      *actor.PID
	next    actor.SendFunc // nil unless it came through the sender middleware
	void    bool           // it may reveal changes that have been undone
}

// forwards reports whether o passes a request on to another actor.
func (o *output) forwards() bool {
	return o.Sender != nil && !o.to.IsFuture() && !o.Sender.Equal(o.from.Self())
}

// caller returns the PID that is waiting for o or for the answer to it.
func (o *output) caller() *actor.PID {
	if o.forwards() {
		return o.Sender
	}
	return o.to
}

// classify returns the kind of answer that o is.
func (o *output) classify() commit.Answer {
	err, failed := o.Message.(error)
	_, rejected := err.(*actor.RejectedError) //nolint:errorlint // a wrapped rejection is about another message
	switch {
	case o.forwards():
		return commit.Forward
	case !failed:
		return commit.Reply
	case rejected && errors.Is(err, actor.ErrUnknownOutcome):
		return commit.Unknown
	case rejected:
		return commit.Rejection
	case isFinal(err):
		return commit.Final
	}
	return commit.Error
}

// reply returns the message of o in the form that the caller receives for the given outcome.
func (o *output) reply(outcome commit.Outcome) any {
	message := o.Message
	final, marked := message.(*finalError)
	if marked {
		message = final.error
	}
	if rejected, ok := message.(*actor.RejectedError); ok && (marked || outcome == commit.SendAsError) {
		return &actor.ReplyError{Err: rejected}
	}
	return message
}

// send passes o on unchanged.
func (o *output) send() {
	if o.next != nil {
		o.next(o.from, o.to, o.Envelope)
	}
}

// respond sends reply, in place of o, to the sender of ctx.
func (o *output) respond(ctx actor.Context, reply any) {
	if o.next != nil {
		o.next(ctx, ctx.Sender(), actor.Envelope{Message: reply, Sender: o.Sender, Meta: o.Meta})
	} else {
		ctx.System().Internal(bridge.Key{}).Reply(ctx, reply)
	}
}

// answerIn returns the index of the output that answers r, or -1. For a posted message or
// reminder, any error outranks other outputs, and forwarding outranks a reply.
func (r *request) answerIn(outputs []output) int {
	best := -1
	for i := range outputs {
		switch o := &outputs[i]; {
		case o.answers != r:
		case !r.arrival.Durable() || o.classify().Failure():
			return i
		case best < 0 || o.forwards():
			best = i
		}
	}
	return best
}

// holdRejection leaves the answer o to the next continuation of its request, if o is a rejection and
// there is one, because a continuation can still change the state. It reports whether it held o. The
// caller must hold a.mu.
func (a *activation) holdRejection(o output) bool {
	r := o.answers
	if r == nil || r.pending == 0 || a.rollback || a.failure != nil || r.rejection != nil || !r.Unanswered() ||
		r.arrival == commit.OneWay || r.arrival.Durable() || o.classify() != commit.Rejection {
		return false
	}
	held := o // a pointer to o would move every output to the heap
	r.rejection = &held
	return true
}

// intercept takes over a message that the actor is sending, if it is an answer. It reports whether
// it did.
func (a *activation) intercept(o output) bool {
	sender := o.from.Sender()
	switch {
	case o.to == nil:
		if _, failed := o.Message.(error); failed && sender == nil && a.inTurn() { // it still becomes a dead letter
			a.noteError(o)
		}
		return false
	case o.to.IsFuture(), sender != nil && (sender.Equal(o.to) || o.forwards() && sender.Equal(o.Sender)):
		return a.route(o)
	}
	if a.retention > 0 {
		grains.NoteCall(o.from)
	}
	return false
}

// sameMessage reports whether c and d belong to one delivery of a message.
func sameMessage(c, d actor.Context) bool { return c.System().Internal(bridge.Key{}).SameMessage(c, d) }

// noteError records the error o if it is the current step's response to its one-way message.
func (a *activation) noteError(o output) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.current; s != nil && s.arrival == commit.OneWay && sameMessage(s.ctx, o.from) {
		s.outputs = append(s.outputs, output{answers: s.request, Envelope: o.Envelope})
	}
}

// route sends the answer o as soon as any state that it might reveal has been saved. It returns false
// if o answers no request that the activation tracks, and the caller should send it now. Any
// goroutine may call it.
func (a *activation) route(o output) bool {
	a.mu.Lock()
	s, caller := a.current, o.caller()
	switch {
	case o.answers != nil:
	case s != nil && s.sender.Equal(caller) && (caller.IsFuture() || sameMessage(s.ctx, o.from)):
		o.answers = s.request
	default:
		o.answers = a.requests.bySender[caller]
	}
	r := o.answers
	switch {
	case (s == nil || r != s.request) && a.holdRejection(o): // claim holds a step's answer to its own request
	case s != nil && (r == s.request || a.inTurn()): // only the actor can see the state
		s.outputs = append(s.outputs, o)
	case r == nil && a.failure != nil && !errors.Is(a.failure, errPanicked) && a.inTurn():
		failure := a.failure
		a.mu.Unlock()
		o.from.System().Send(caller, uncertain(failure)) // o may reveal changes that were not saved
		return true
	case r == nil:
		a.mu.Unlock()
		if id := o.from.Header(grains.MessageID); id != "" && o.classify().Failure() {
			o.from.Logger().Warn("state: a goroutine responded with an error after its posted message was done; use actor.Reenter",
				"id", id, "to", a.client.id.String(), "error", o.Message)
		}
		return false
	case r.unsaved > 0 || a.failure == nil && r.arrival != commit.Request:
		a.deferAndUnlock(o)
		return true
	default: // there is nothing to store, or no way to store it
		a.answerAndUnlock(o)
		return true
	}
	a.mu.Unlock()
	return true
}

// deferAndUnlock leaves the answer o for the actor to record. The actor may be busy for long, so if
// the request's key is already stored, the caller gets the answer now. The caller must hold a.mu.
func (a *activation) deferAndUnlock(o output) {
	r, early := o.answers, o
	now := r.Recorded() && r.Unanswered() && r.unsaved == 0 && !r.replied && !o.forwards() && o.classify() != commit.Rejection &&
		detach.Reply(&o.Message)
	r.replied = r.replied || now
	if a.late = append(a.late, o); len(a.late) == 1 {
		a.home.System().Internal(bridge.Key{}).Interject(a.home, a.recordLate)
	}
	a.mu.Unlock()
	if now {
		early.respond(r.ctx, early.reply(commit.Send))
	}
}

// answerAndUnlock reports the answer o to a request that has no unsaved steps. The caller must hold
// a.mu.
func (a *activation) answerAndUnlock(o output) {
	r := result{request: o.answers, output: o}
	r.cause, _ = o.Message.(error)
	r.outcome = r.request.Answer(o.classify(), r.request.pending > 0).Then
	if _, panicked := o.Message.(*actor.PanicError); panicked && !r.request.told && !r.request.arrival.Durable() {
		r.outcome = commit.Send // package actor reports the panic of a continuation to the stand-in
	}
	a.concludeAndUnlock(&r)
}

// recordLate runs a step that gives the answers which arrived from other goroutines.
func (a *activation) recordLate() {
	a.mu.Lock()
	late, failure := a.late, a.failure
	a.late = nil
	a.mu.Unlock()
	if len(late) == 0 {
		return
	}
	if failure != nil {
		a.flush()
		for _, o := range late {
			a.route(o)
		}
		return
	}
	a.handle(a.home.WithMessage(nil), a.newRequest(a.home, commit.OneWay), func(actor.Context) {
		a.current.readOnly = true
		a.mu.Lock()
		defer a.mu.Unlock()
		a.current.outputs = append(a.current.outputs, late...)
	})
}
