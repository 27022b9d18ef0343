package persistence

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file handles async answers, which come from outside the activation's steps. A handler may start a goroutine that responds later, or
// forward its request to another actor, whose reply then comes back through a proxy sender.
//
// Such an answer may have to be stored under the request's idempotency key, or wait for the save of the request's earlier steps. Only the
// actor can arrange a save, so the answer usually takes this path:
//
//  1. replier.route calls deferAndUnlock, which queues the answer and notifies the actor.
//  2. Before its next message, the actor calls recordAsyncAnswers, which runs a step without a handler.
//  3. That step ends like one that has answered other requests. Its commit stores the answers, and then sends them.
//
// If there is nothing to store or to wait for, route calls answerAndUnlock instead.

// deferAndUnlock queues answer for the actor. rp.mu must be locked.
func (rp *replier) deferAndUnlock(answer heldAnswer) {
	msg := answer.answerTo

	// The actor may be busy for a long time. The caller need not wait for it if the request's key is already stored, because that keeps a
	// repeat from running the handler. An answer that invites a repeat does have to wait, until the stored key allows that repeat to run.
	keyStored := msg.HasStoredKey() && msg.unsavedSteps == 0
	callerWaits := msg.Unanswered() && !msg.repliedEarly
	class := answer.classify()
	invitesRepeat := class == commit.Rejection || class == commit.Temporary
	sendNow := keyStored && callerWaits && class != commit.Forward && !invitesRepeat

	queued := answer
	if sendNow {
		queued.Message = deepcopy.Copy(answer.Message) // the caller may modify its reply before the actor has stored it
		msg.repliedEarly = true
	}
	rp.asyncAnswers = append(rp.asyncAnswers, queued)
	if len(rp.asyncAnswers) == 1 { // otherwise the actor has been notified already
		rp.actorCtx.System().Internal(hooks.Key{}).Interject(rp.actorCtx, rp.recordAsyncAnswers)
	}
	rp.mu.Unlock()

	if sendNow {
		answer.respond(msg.arrivalCtx, answer.reply(commit.Send))
	}
}

// recordAsyncAnswers runs a step without a handler for the queued answers, so that they are stored and sent like any others.
func (rn *runner) recordAsyncAnswers() {
	answers := rn.replier.takeAsyncAnswers()
	if len(answers) == 0 {
		return
	}

	if rn.replier.fatalError() != nil {
		// Nothing more can be stored. Once the waiting steps have been reported, route deals with the answers without a save.
		rn.flush()
		for _, answer := range answers {
			rn.replier.route(answer)
		}
		return
	}

	rn.handle(rn.actorCtx.WithMessage(nil), rn.newTrackedMessage(rn.actorCtx, commit.OneWay), func(actor.Context) {
		step := rn.currentStep()
		step.readOnly = true
		// An answer may delete the placeholder of a reminder. That save must be retried until the store answers. If it gave up, the
		// reminder would be parked for an operator, although it has succeeded.
		step.noCallerWaits = slices.ContainsFunc(answers, func(a heldAnswer) bool { return a.answerTo.hasPlaceholder() })
		rn.replier.addAnswers(step, answers)
	})
}

// takeAsyncAnswers removes and returns the answers that are queued for the actor.
func (rp *replier) takeAsyncAnswers() []heldAnswer {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	answers := rp.asyncAnswers
	rp.asyncAnswers = nil
	return answers
}

// answerAndUnlock reports answer at once, without a save. Its message must have no unsaved steps. rp.mu must be locked.
func (rp *replier) answerAndUnlock(answer heldAnswer) {
	msg := answer.answerTo
	res := result{msg: msg, heldAnswer: answer}
	res.cause, _ = answer.Message.(error)
	res.outcome = msg.Answer(answer.classify(), msg.pendingContinuations > 0).Outcome

	// After a panic, package commit plans no reply, because package actor reports the panic itself. For a continuation, that report goes to
	// the proxy sender, and so arrives here. It must be passed on to the real caller.
	_, panicked := answer.Message.(*actor.PanicError)
	if panicked && !msg.reported && !msg.arrival.IsPostedOrReminder() {
		res.outcome = commit.Send
	}
	rp.concludeAndUnlock(&res)
}

// expectAnswer is called before res forwards its request to another actor. It makes that actor's answer come back through the activation,
// unless the request has nothing to store and nothing else in progress. rp.mu must be locked.
func (rp *replier) expectAnswer(res *result) {
	msg := res.msg
	if msg.key == "" { // a message with a key already has a proxy sender
		rp.messages.remove(msg)
		mayBypassActivation := msg.HasStoredNothing() && !msg.hasOpenSteps()
		if mayBypassActivation || !isFuture(msg.sender) {
			return
		}
		res.Sender = rp.withProxySender(msg).Sender()
	}

	if msg.keyed != nil { // the other actor gets an idempotency key that is derived from this one
		res.Meta = msg.keyed.MetaForForwarding(res.Meta)
	}

	// The other actor may never answer. The wait then ends some time after the caller's deadline.
	deadline, hasDeadline := msg.arrivalCtx.Deadline()
	if hasDeadline && msg.forwardTimeout == nil {
		msg.limitForwarding(res.Sender, time.Until(deadline)+dedupe.GeneratedGrace)
	}
}

// limitForwarding answers m with an error unless its proxy sender gets a reply within timeout. replier.mu must be locked.
func (m *trackedMessage) limitForwarding(proxySender *actor.PID, timeout time.Duration) {
	proxy := actor.FutureOf(proxySender)
	m.forwardTimeout = time.AfterFunc(timeout, func() { proxy.Complete(dedupe.ErrNoReply()) })
}

// tryDeferRejection postpones a rejection until its request's next continuation, and reports whether it has done so. rp.mu must be locked.
//
// A rejection tells the caller that nothing has happened. Other kinds discard a request's later changes after an error, but a Manual kind
// doesn't, so its pending continuation could still save something, and make the rejection untrue.
func (rp *replier) tryDeferRejection(answer heldAnswer) bool {
	msg := answer.answerTo
	if msg == nil || msg.pendingContinuations == 0 {
		return false
	}

	mayStillSave := rp.savesManually && rp.fatalErr == nil
	hasCaller := msg.arrival != commit.OneWay && !msg.arrival.IsPostedOrReminder()
	isFirstAnswer := msg.deferredRejection == nil && msg.Unanswered()
	if !mayStillSave || !hasCaller || !isFirstAnswer || answer.classify() != commit.Rejection {
		return false
	}

	msg.deferredRejection = new(answer) // a pointer to the parameter itself would move every answer to the heap
	return true
}
