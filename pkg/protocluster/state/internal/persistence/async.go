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
//  1. replier.route, which gets every answer, calls queueAndUnlock, which queues the answer and notifies the actor.
//  2. Before its next message, the actor calls recordAsyncAnswers, which runs a step without a handler.
//  3. That step ends like one that has answered other requests. Its commit stores the answers, and then sends them.
//
// If there is nothing to store or to wait for, route calls answerAndUnlock instead.

// queueAndUnlock queues answer for the actor to store. The actor may be busy for a long time, so the caller gets the answer at once if that
// is safe. rp.mu must be locked.
func (rp *replier) queueAndUnlock(answer heldAnswer) {
	msg := answer.answerTo
	sendNow := answer.mayLeaveBeforeStored()

	queued := answer
	if sendNow {
		queued.Message = deepcopy.Copy(answer.Message) // the caller may modify its reply before the actor has stored it
		msg.repliedEarly = true
	}
	rp.asyncAnswers = append(rp.asyncAnswers, queued)
	if len(rp.asyncAnswers) == 1 { // make the actor call recordAsyncAnswers; for any further answer, it has been told already
		rp.actorCtx.System().Internal(hooks.Key{}).Interject(rp.actorCtx, rp.recordAsyncAnswers)
	}
	rp.mu.Unlock()

	if sendNow {
		answer.respond(msg.arrivalCtx, answer.reply(commit.Send))
	}
}

// mayLeaveBeforeStored reports whether the caller may get a, an async answer, before the actor has stored it. replier.mu must be locked.
func (a *heldAnswer) mayLeaveBeforeStored() bool {
	msg := a.answerTo
	callerWaits := msg.Unanswered() && !msg.repliedEarly
	if !callerWaits {
		return false
	}

	// The request's key must be in the store already, where it keeps a repeat from running the handler.
	keyStored := msg.HasStoredKey() && msg.unsavedSteps == 0
	if !keyStored {
		return false
	}

	// An answer that invites a repeat must wait until the stored key allows that repeat to run. A forwarded request is not for the caller.
	class := a.classify()
	invitesRepeat := class == commit.Rejection || class == commit.Temporary
	return !invitesRepeat && class != commit.Forward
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
		step.readOnly = true // no code of the application runs, so the state needs no check

		// An answer may delete the placeholder of a reminder. Setting noCallerWaits then makes the save be retried until the store answers.
		// If the save gave up, the placeholder would stay, and an operator would find the reminder unfinished although it has succeeded.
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
	hasContinuations := msg.pendingContinuations > 0
	res.outcome = msg.Answer(answer.classify(), hasContinuations).Outcome // package commit records the answer, and plans the outcome

	// After a panic, package commit plans no reply, because package actor reports the panic itself. For a continuation, that report goes to
	// the proxy sender, and so arrives here. It must be passed on to the real caller.
	_, panicked := answer.Message.(*actor.PanicError)
	callerWaits := !msg.reported && !msg.arrival.IsPostedOrReminder()
	if panicked && callerWaits {
		res.outcome = commit.Send
	}
	rp.concludeAndUnlock(&res)
}

// expectAnswer is called before res forwards its request to another actor. It makes that actor's answer come back through the activation,
// unless the request has nothing to store and nothing else in progress. rp.mu must be locked.
func (rp *replier) expectAnswer(res *result) {
	msg := res.msg
	hasProxySender := msg.key != "" // a keyed request or a reminder has got one when it was admitted
	if !hasProxySender {
		rp.messages.remove(msg) // the answer needs no lookup, because it either comes through a proxy or bypasses the activation
		mayBypassActivation := msg.HasStoredNothing() && !msg.hasOpenSteps()
		if mayBypassActivation || !isFuture(msg.sender) { // only a caller that waits for one reply gets a proxy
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
// A rejection tells the caller that nothing has happened. Most kinds discard a request's later changes after an error. A Manual kind
// doesn't, so the request's pending continuation could still save something, and make the rejection untrue.
func (rp *replier) tryDeferRejection(answer heldAnswer) bool {
	msg := answer.answerTo
	if msg == nil || msg.pendingContinuations == 0 {
		return false
	}

	mayStillSave := rp.savesManually && rp.fatalErr == nil
	if !mayStillSave {
		return false
	}

	// Only the answer that a caller will get matters, which is the first one.
	hasCaller := msg.arrival != commit.OneWay && !msg.arrival.IsPostedOrReminder()
	isFirstAnswer := msg.deferredRejection == nil && msg.Unanswered()
	reachesCaller := hasCaller && isFirstAnswer
	if !reachesCaller || answer.classify() != commit.Rejection {
		return false
	}

	msg.deferredRejection = new(answer) // a pointer to the parameter itself would move every answer to the heap
	return true
}
