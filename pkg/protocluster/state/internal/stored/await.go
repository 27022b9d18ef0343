package stored

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// A method that calls grain.Await has two steps, but takes effect as one: the first step must not change anything, so
// the whole call can safely run again until the second step is saved.

var errChangedBeforeAwait = errors.New("state: the method changed the state, posted or scheduled " +
	"outside the continuation of grain.Await; make the change in the continuation, or in an earlier method that posts this one")

var errRepliedBeforeAwait = errors.New("state: the call was answered before the continuation of grain.Await had run; " +
	"have the method return its results unchanged, and filters pass a nil reply on")

var errChangedInWork = errors.New("state: the state was changed between two calls, probably by the work of grain.Await, " +
	"which runs in another goroutine; return the result from the work, and change the state in the continuation")

// Await implements grains.Steps.
func (k *Kind) Await(ctx context.Context) (grains.Awaiting, error) {
	s := currentStep(ctx)
	if s == nil || k.manual { // a Manual kind saves nothing between the steps
		return grains.Awaiting{}, nil
	}
	s.awaits = true
	a := of(ctx)
	w := &a.state
	e, err := w.encode()
	if saved := !s.Traceless(); saved || err != nil || w.changedSince(&s.start, w.ignoringOrder(e)) {
		s.invalid = cmp.Or(s.invalid, errChangedBeforeAwait)
	}
	idempotent := s.arrival == commit.Request && k.readOnlyMethods[s.ctx.Method()] != nil
	if s.retried = s.arrival.Durable() || s.arrival.HasKey() || idempotent; !s.retried || s.invalid != nil {
		return grains.Awaiting{}, s.invalid
	}
	if a.ended == nil {
		a.ended, a.signalEnd = context.WithCancel(context.WithoutCancel(a.home))
	}
	call := grains.Awaiting{Class: grains.Deferred, Abandoned: a.ended}
	switch {
	case !s.arrival.Durable():
		call.Class = grains.Requested
	case a.beginSlowCall(s):
		call.Class, call.Working = grains.Durable, s.posted.WorkCounter()
	case s.posted != nil:
		a.inbox.Defer(s.posted)
	}
	return call, nil
}

func (i *instance) stayer() grains.Stayer { return hostOf(i.home).(grains.Stayer) }

// beginSlowCall makes a move wait for the posted or scheduled call of s. It returns false if the activation is already
// moving, unless the call began before that.
func (i *instance) beginSlowCall(s *step) bool {
	if s.slow == nil {
		call := &grains.SlowCall{Method: s.ctx.Method(), ID: s.ctx.Header(grains.MessageID), Began: time.Now()}
		if i.stayer().BeginCall(call) {
			s.slow = call
		}
	}
	return s.slow != nil
}

// endSlowCall lets a move go ahead if the step was the last of a slow call.
func (x *sealing) endSlowCall() {
	if s := x.step; s.slow != nil && !x.facts.Pending && x.facts.End != commit.Saving {
		x.stayer().EndCall(s.slow)
		s.slow = nil
	}
}

// checkAwait makes a step invalid if it has called Await and then done what only the continuation may.
func (x *sealing) checkAwait() {
	s := x.step
	switch {
	case !s.awaits, s.invalid != nil, x.facts.End == commit.Panicked:
		return
	case x.facts.Changed:
		s.invalid = errChangedBeforeAwait
	case x.facts.Answer == commit.Reply && !s.arrival.Durable():
		s.invalid = errRepliedBeforeAwait
	default:
		return
	}
	x.facts.End = commit.Invalid
}

// checkWork warns if the state has changed between steps while a grain.Await is pending, which suggests that Await's goroutine has
// changed it. A kind of an edition must not save such changes, so its steps then fail until the activation is replaced.
func (rn *runner) checkWork(s *step) {
	if rn.awaiting > 0 && !rn.tampered && !rn.manual && rn.Journal() == nil { // a journal checks every step
		e, err := rn.state.encode()
		if changed := err != nil || rn.state.ignoringOrder(e).sum != rn.state.sum; changed {
			rn.client.Warn(errChangedInWork.Error())
			rn.tampered = rn.edition
		}
	}
	if rn.tampered {
		s.invalid, rn.retiring = cmp.Or(s.invalid, errChangedInWork), true
	}
}

// afterWork returns a continuation that calls then, the continuation of grain.Await, except in two cases. If Erase has deleted
// the call, then would write to the erased identity. If the call was interrupted, then would take the interruption
// for the work's result. Work that returns no error despite a cancellation has a result, and is not repeated.
func (rn *runner) afterWork(then actor.Continuation) actor.Continuation {
	return func(value any, err error) {
		work, ok := value.(interface{ Failed() bool }) // actor.Reenter passes the work's error in the value
		succeeded := ok && !work.Failed()
		switch s := rn.current(); {
		case s.erased, s.posted != nil && s.posted.Erased():
		case s.interrupted(), !succeeded && s.retried && errors.Is(s.ctx.Err(), context.Canceled):
			s.skipped = true
		default:
			then(value, err)
		}
	}
}
