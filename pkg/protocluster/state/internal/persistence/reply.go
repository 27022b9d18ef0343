package persistence

import (
	"cmp"
	"errors"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
)

// A replier keeps each answer until the changes that it might reveal are saved, and then reports the outcome of its message. For an
// ordinary request, that takes three calls:
//
//  1. The handler responds. The sender middleware passes the reply to intercept, which adds it to the running step instead of sending it.
//  2. The step ends. Its stepFinisher takes the reply with endStep (progress.go), and puts it into a finishedStep.
//  3. The batch saves that step and calls reportSaved (report.go), which sends the reply.
//
// An answer can also come from another goroutine, at any time (async.go), so a replier is safe for concurrent use.
type replier struct {
	*activationInfo

	recordAsyncAnswers func() // runner.recordAsyncAnswers, which the actor calls to process asyncAnswers

	// mu guards the fields below, and those of trackedMessage and step that say so. Only the replier's methods lock it, and they send
	// nothing while they hold it. A method whose name ends in AndUnlock is called with mu locked, and unlocks it before it sends.
	mu sync.Mutex
	// currentStep is the running step, or nil. Only the actor sets it, so the actor reads it without mu.
	currentStep *step
	// messages finds the messages that are in progress, for their repeats and their later answers.
	messages messageTable
	// asyncAnswers holds answers from other goroutines. Invariant: if there are any, the actor has been told to call recordAsyncAnswers.
	asyncAnswers []heldAnswer
	// postedResults holds the outcomes of posted messages until the next flush, because only the actor may act on them.
	postedResults []outbox.Result
	// requeued holds the one-way messages that must run again, in order, until the next flush returns them to the mailbox.
	requeued []actor.Envelope
	// unsent holds the one-way messages that handlers have sent and that wait for a save, in the order of their steps.
	unsent []*stepSends
	// fatalErr is why the activation saves nothing more, or nil. Invariant: once set, it never changes.
	fatalErr error
}

// send is the sender middleware. Everything that a handler sends through its actor.Context passes through it, on any goroutine.
func (k *Kind) send(next actor.SendFunc) actor.SendFunc {
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		a := k.activationByHandle(from.Value(grains.ActivationKey{}))
		intercepted := a != nil && a.replier.intercept(heldAnswer{from: from, to: to, Envelope: e, sendFunc: next})
		if !intercepted {
			next(from, to, e)
		}
	}
}

// intercept takes over a message that the actor is sending, if it is an answer. It returns false if the message should be sent now.
func (rp *replier) intercept(outgoing heldAnswer) bool {
	caller := outgoing.from.Sender() // the sender of the message that is being handled
	switch {
	case outgoing.to == nil:
		// A response to a one-way message goes nowhere. If it is an error, it still makes the step fail.
		_, isError := outgoing.Message.(error)
		if isError && caller == nil && rp.onActorGoroutine() {
			rp.noteError(outgoing)
		}
		return false
	case isFuture(outgoing.to): // a reply to a caller that waits on a future, whichever message that caller has sent
		return rp.route(outgoing)
	case caller == nil: // the message that is being handled is one-way, so it has no answer
	case caller.Equal(outgoing.to): // a reply to an actor
		return rp.route(outgoing)
	case outgoing.forwards() && caller.Equal(outgoing.Sender): // the request goes to another actor, with its caller as the sender
		return rp.route(outgoing)
	}

	// This is no answer, but a call to another actor. A second run of the handler would repeat its effect, which matters if the kind has
	// idempotency keys.
	if rp.deduplicates() {
		grains.NoteCall(outgoing.from)
	}
	return false
}

// noteError adds an error response to the running step, if it is about that step's one-way message.
func (rp *replier) noteError(response heldAnswer) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	step := rp.currentStep
	handlesOneWay := step != nil && step.arrival == commit.OneWay
	if handlesOneWay && sameMessage(step.ctx, response.from) {
		step.answers = append(step.answers, heldAnswer{answerTo: step.trackedMessage, Envelope: response.Envelope})
	}
}

// route arranges for answer to be sent as soon as any state that it might reveal has been saved. It returns false if the answer is for no
// message that the activation tracks, and should be sent now. Any goroutine may call it.
func (rp *replier) route(answer heldAnswer) bool {
	// Find the message that is being answered.
	rp.mu.Lock()
	step := rp.currentStep
	if answer.answerTo == nil {
		answer.answerTo = rp.messageAwaitedBy(answer.caller(), answer.from)
	}
	msg := answer.answerTo
	answersCurrentStep := step != nil && msg == step.trackedMessage

	// No caller waits for a posted message. If one is forwarded from outside its own steps, the copy becomes a one-way message, which has
	// to wait only if another step is sending it.
	if !answersCurrentStep && answer.forwards() && answer.isForPostedMessage() {
		answer.Sender = nil
		answer.answerTo = nil
		if !rp.calledFromStep() {
			rp.mu.Unlock()
			answer.send()
			return true
		}
		// Otherwise it joins the running step's answers, below.
	}

	switch {
	case !answersCurrentStep && rp.tryDeferRejection(answer):
		// The answer is a rejection, which its request's next continuation could still make untrue. It has been postponed until then.
		rp.mu.Unlock()

	case answersCurrentStep, rp.calledFromStep():
		// This is the usual case. The answer may reveal the running step's changes, so it waits for their save.
		step.answers = append(step.answers, answer)
		rp.mu.Unlock()

	// In the remaining cases, the answer comes from outside a step.

	case msg == nil:
		return rp.routeUntrackedAndUnlock(answer)

	case msg.unsavedSteps > 0:
		// The answer must wait for the save of an earlier step, so it is queued for the actor.
		rp.queueAndUnlock(answer)

	case rp.fatalErr == nil && msg.arrival != commit.UnkeyedRequest:
		// The answer itself may have to be stored, as under an idempotency key, so it is queued too.
		rp.queueAndUnlock(answer)

	default:
		// There is nothing to store, or no way to store it, so the answer is sent now.
		rp.answerAndUnlock(answer)
	}
	return true
}

// calledFromStep reports whether the calling goroutine is the actor, and is running a step. rp.mu must be locked.
func (rp *replier) calledFromStep() bool { return rp.currentStep != nil && rp.onActorGoroutine() }

// routeUntrackedAndUnlock is route for an answer from outside a step, whose message is no longer tracked. rp.mu must be locked.
func (rp *replier) routeUntrackedAndUnlock(answer heldAnswer) bool {
	fatalErr := rp.fatalErr
	rp.mu.Unlock()

	// After a failed save, the actor's answer may reveal changes that were not saved, so the caller gets an error instead.
	saveFailed := fatalErr != nil && !errors.Is(fatalErr, errPanicked)
	if saveFailed && rp.onActorGoroutine() {
		answer.from.System().Send(answer.caller(), errUnknownOutcome(fatalErr))
		return true
	}

	// Nothing holds the answer back. If its message was a posted one, an error comes too late to retry that message.
	postedID := answer.from.Header(grains.MessageID)
	if postedID != "" && answer.classify().Failure() {
		answer.from.Logger().Warn("state: a goroutine responded with an error after its posted message was done; "+
			"use grain.Await, or actor.Reenter in a raw actor",
			"id", postedID, "to", rp.client.ID().String(), "error", answer.Message)
	}
	return false
}

// messageAwaitedBy returns the message whose answer caller is waiting for, or nil. The answer is being sent with the context from. rp.mu
// must be locked.
func (rp *replier) messageAwaitedBy(caller *actor.PID, from actor.Context) *trackedMessage {
	step := rp.currentStep
	if step != nil && step.sender.Equal(caller) {
		if isFuture(caller) || sameMessage(step.ctx, from) { // a future belongs to one request, but an actor can be the sender of many
			return step.trackedMessage
		}
	}
	return rp.messages.bySender[caller]
}

// fatalError returns the reason that the activation saves nothing more, or nil.
func (rp *replier) fatalError() error {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.fatalErr
}

// setFatalError keeps the activation from saving anything more.
func (rp *replier) setFatalError(err error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	rp.fatalErr = cmp.Or(rp.fatalErr, err)
}

// failAndStop is like setFatalError, and also stops the actor. Any goroutine may call it.
func (rp *replier) failAndStop(err error) {
	rp.setFatalError(err)
	rp.actorCtx.Stop(rp.actorCtx.Self())
}

// sameMessage reports whether c and d belong to one delivery of a message.
func sameMessage(c, d actor.Context) bool { return c.System().Internal(hooks.Key{}).SameMessage(c, d) }
