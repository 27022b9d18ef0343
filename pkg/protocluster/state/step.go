package state

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// A step is a handler or continuation that is running. If it calls Save, the value is reused for the
// next step.
type step struct {
	*request

	ctx   actor.Context
	start savepoint
	undo  undo.Log // the buffer of start

	lastRun   *handlerRun // nil unless incoming filters have run the handler
	inRun     bool        // lastRun has not returned
	notUndone bool        // a run has left changes that could not be undone

	saves    bool  // its changes are saved when it returns
	follows  bool  // they come after unsaved changes of a Manual kind
	readOnly bool  // it has declared that it does not change the state
	filtered bool  // the message was rejected before its handler ran
	stashes  bool  // it has stashed the message
	invalid  error // why its changes cannot be stored

	outputs []output // guarded by activation.mu
}

// An outputGate is an actor with output other than replies, such as the streams of a typed
// grain. That output must also wait for the save.
type outputGate interface {
	HoldOutput()
	EndStep(keep bool)
	ReleaseKept() // any goroutine may call it
	ReleaseOutput(saved bool)
}

var (
	errPanicked  = errors.New("the handler panicked; see the member's log")
	errDiscarded = errors.New("state: the changes were discarded instead of saved, because the handler has responded with an error")
)

// newStep returns a step of r, which run recycles.
func (k *keeper) newStep(ctx actor.Context, r *request) *step {
	s, _ := k.steps.Get().(*step)
	if s == nil {
		s = new(step)
	}
	s.request, s.ctx = r, ctx
	return s
}

// handle runs next as a step of r, which has arrived or has returned to the handler.
func (a *activation) handle(ctx actor.Context, r *request, next actor.ReceiveFunc) {
	s := a.newStep(ctx, r)
	a.mu.Lock()
	r.Resume()
	r.stashed, r.unsaved, a.current = false, r.unsaved+1, s
	a.mu.Unlock()
	a.run(s, next)
}

// continuation returns a function that runs then as a step of the current message.
func (a *activation) continuation(ctx actor.Context, then actor.Continuation) actor.Continuation {
	parent := a.current
	if a.internal || parent == nil {
		return then
	}
	if parent.inRun {
		then = a.continuationOf(parent.lastRun, then)
	}
	r := parent.request
	a.continuations++
	a.mu.Lock()
	r.pending++
	a.mu.Unlock()
	return func(value any, err error) {
		a.beforeWork()
		s := a.newStep(ctx, r)
		a.continuations--
		a.mu.Lock()
		r.pending, r.unsaved, a.current = r.pending-1, r.unsaved+1, s
		if r.rejection != nil {
			s.outputs, r.rejection = append(s.outputs, *r.rejection), nil
		}
		failure := a.failure
		a.mu.Unlock()
		a.run(s, func(actor.Context) {
			if failure == nil {
				then(value, err)
			} else { // the step ends like one whose save fails
				a.fail(failure)
			}
		})
	}
}

// run calls next, ends the step, and commits it unless more steps may join its batch.
func (a *activation) run(s *step, next actor.ReceiveFunc) {
	if a.gate != nil && !a.batch.holding {
		a.gate.HoldOutput()
	}
	a.batch.holding = true
	sealed := false
	defer func() {
		if !sealed { // package actor reports the panic to the caller, and restarts the actor
			a.retiring = false // a restart replaces it
			a.add(a.seal(s, commit.Panicked), false)
			a.setFailure(errPanicked)
		}
	}()
	a.declareReadOnly(s)
	a.begin(s)
	next(s.ctx)
	end := commit.Returned
	if s.stashes {
		end = commit.Stashed
	}
	e := a.seal(s, end)
	mayWait := a.mayWait(s, e)
	sealed = true
	clear(s.outputs)
	s.undo.Reset()
	*s = step{outputs: s.outputs[:0], undo: s.undo}
	a.state.stepStart, a.state.runStart = nil, nil
	a.steps.Put(s)
	a.add(e, mayWait)
}

// begin marks the state at the beginning of s.
func (a *activation) begin(s *step) {
	var log *undo.Log
	if (s.Undoable() || a.unique) && (!s.readOnly || s.audited || s.posted != nil) {
		log = &s.undo
	}
	if log != nil || a.manual && s.posted != nil {
		defer a.client.timing.prepared(a.client.timing.own())
	}
	a.state.stepStart = &s.start
	s.saves = !a.manual
	switch {
	case !a.manual:
		a.state.mark(&s.start, log)
	case s.posted == nil:
		a.state.markModified(&s.start, log)
	default:
		// The message is consumed together with its changes. If there are earlier changes, which only
		// Save may store, both must wait for that.
		a.state.mark(&s.start, log)
		e, err := a.state.encode()
		s.saves = err == nil && e.sum == s.start.sum && a.state.draft.empty()
		s.follows = !s.saves
		s.start.sum, s.start.was = e.sum, e.sum
	}
}

// canUndo reports whether an error would discard the changes of s.
func (s *step) canUndo() bool { return s.start.log != nil && s.Undoable() }

// discard undoes the changes that s has made since p, and reports whether it could.
func (a *activation) discard(s *step, p *savepoint) bool {
	restored, wholly := a.state.rollBack(p)
	ownFieldsDiffer := !wholly || !a.rollback
	if ownFieldsDiffer && !s.follows { // replacing a Manual kind's activation would lose its unsaved changes
		a.retiring = true
	}
	return restored
}

// pause implements Save.
func (a *activation) pause(ctx context.Context) (err error) {
	s := a.current
	if s == nil { // the handler of *actor.Restarting or *actor.Stopped is running
		a.handle(a.home, a.newRequest(a.home, commit.OneWay), func(actor.Context) { err = a.pause(ctx) })
		return err
	}
	if s.invalid != nil {
		return s.invalid
	}
	e := a.seal(s, commit.Paused)
	if e == nil {
		return s.invalid
	}
	discarded := e.discarded
	a.add(e, false)
	a.begin(s)
	if s.lastRun != nil {
		a.beginRun(s) // what has been saved stays
	}
	if err := a.failed(); err != nil || !discarded {
		return err
	}
	return errDiscarded
}

// reject makes the current step fail because the handler asked for something impossible.
func (a *activation) reject(err error) {
	if s := a.current; s != nil && s.invalid == nil {
		s.invalid = fmt.Errorf("state: %s: %w: %w", a.client.id, ErrRefused, err)
	}
}

// stash records that the current step has stashed its message, and returns what to put in the
// stash. A later instance must recognize a posted message or reminder, so that is the message as it
// arrived rather than as the handler saw it.
func (a *activation) stash(ctx actor.Context) any {
	s := a.current
	if s.stashes = true; s.arrival.Durable() {
		return s.request.ctx.Message()
	}
	return ctx.Message()
}
