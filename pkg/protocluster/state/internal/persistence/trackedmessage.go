package persistence

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// A trackedMessage is the activation's record of one message, from its first step until its outcome has been reported. The message may be
// a request, a one-way message, a posted message or a reminder.
//
// Most messages have a single step. One that waits for a continuation, is stashed, or calls state.Save has several, and this record carries
// over from each step to the next. The activation creates it when it admits the message, and the replier reports its outcome.
type trackedMessage struct {
	commit.MessageState // package commit's state machine for the message; guarded by replier.mu

	arrival    commit.Arrival // what sort of message it is
	arrivalCtx actor.Context  // the context with which it arrived, before any proxy replaced its sender
	sender     *actor.PID     // the sender that the handler sees; a proxy sender if key is set
	key        string         // the key under which its repeats find it; "" unless it is a reminder or has an idempotency key

	// Each of these is nil unless the message is of the sort that it describes.
	keyed       *dedupe.KeyedRequest // a request with an idempotency key
	posted      *outbox.Attempt      // a posted message, or a reminder that has stored a placeholder
	reminderRow *reminderRow         // a reminder from state.Remind, unless the kind is Manual
	longCall    *grains.LongCall     // a call that a move to another member would wait for
	saveTicket  *storeclient.Ticket  // a one-way message that has queued for an overloaded store before it ran

	// noCallerWaits is set if no caller could retry the message. Its saves then queue for an overloaded store (throttle.go), and are
	// retried until the store answers.
	noCallerWaits bool

	hasAwaited   bool  // it has called grain.Await, so only its last step may change anything
	retryable    bool  // it has called grain.Await, and its sender will retry it if the library cancels the work and skips the continuation
	failureCause error // why it has failed, or nil; see recordFailure

	// These are for a posted or scheduled call whose method has returned grain.ErrLater; see answerlater.go.
	answersLater  bool          // the call is not done until it is answered
	answerArrived *actor.Future // completes once it is answered; nil until its other steps have ended

	// The remaining fields are guarded by replier.mu.

	pendingContinuations int  // the number of its continuations that have yet to run
	stashed              bool // the handler has set it aside, and will receive it again
	// unsavedSteps counts its running step, plus its results that wait for a save. Invariant: while it is positive, an answer from another
	// goroutine waits for the actor.
	unsavedSteps int

	deferredRejection *heldAnswer // a rejection that waits for the next continuation, which could make it untrue
	forwardTimeout    *time.Timer // ends the wait for the answer of an actor to which it was forwarded

	repeats       []actor.Context // later attempts that wait for its outcome
	repliedEarly  bool            // the first attempt's caller has been sent an answer from outside a step, before that was stored
	reported      bool            // the outcome is final, and has been reported to the caller and the repeats
	reportedReply any             // the reply that reported it, for a repeat that has just missed it
}

// newTrackedMessage returns the record for the message of ctx, which is about to run for the first time.
func (i *activationInfo) newTrackedMessage(ctx actor.Context, arrival commit.Arrival) *trackedMessage {
	policy := commit.Policy{Manual: i.savesManually, NoSideEffects: i.safeToRepeat}
	return &trackedMessage{MessageState: commit.New(policy, arrival), arrival: arrival, arrivalCtx: ctx, sender: ctx.Sender()}
}

// plan asks package commit what to do with a step of m that has the given facts. It also returns the state that m would have
// afterward. It leaves m unchanged, because the plan may turn out to be impossible, as when the changes cannot be stored.
func (m *trackedMessage) plan(facts commit.Step) (plan commit.Plan, progress commit.MessageState) {
	progress = m.MessageState
	plan = progress.End(facts)
	return plan, progress
}

// wouldKeepChanges reports whether the changes of a step of m with the given facts would be kept.
func (m *trackedMessage) wouldKeepChanges(facts commit.Step) bool {
	plan, _ := m.plan(facts)
	return plan.KeepChanges
}

// isAnswer reports whether answer is for m.
func (m *trackedMessage) isAnswer(answer heldAnswer) bool { return answer.answerTo == m }

// indexOfAnswer returns the index of the answer that counts for m, or -1 if none is for m. For a request, that is the first one. A posted
// message or a reminder has no caller that would take the first, so an error outranks other answers, and forwarding outranks a reply.
func (m *trackedMessage) indexOfAnswer(answers []heldAnswer) int {
	best := -1
	for i := range answers {
		answer := &answers[i]
		switch {
		case answer.answerTo != m: // it is for another message
		case !m.arrival.IsPostedOrReminder(), answer.classify().Failure(): // no later answer can outrank it
			return i
		case best < 0, answer.forwards(): // it is the best so far
			best = i
		}
	}
	return best
}

// recordFailure records the result of a step of m, which is nil for a success, and returns the failure to report. For a posted message or a
// reminder, that is the first failure of any of its steps. For any other message, it is err.
func (m *trackedMessage) recordFailure(err error) error {
	if m.failureCause == nil || !m.arrival.IsPostedOrReminder() {
		m.failureCause = err
	}
	return m.failureCause
}

// hasOpenSteps reports whether m has a step that has yet to run or to be saved. replier.mu must be locked.
func (m *trackedMessage) hasOpenSteps() bool { return m.pendingContinuations+m.unsavedSteps > 0 }

// outlivesStep reports whether m can still be answered, or return to the handler, after a step that has sent the given answers. If so, the
// replier must be able to find it again. replier.mu must be locked.
func (m *trackedMessage) outlivesStep(answers []heldAnswer) bool {
	switch {
	case m.stashed:
		return true
	case m.arrival == commit.Reminder: // its scheduler waits until the outcome is reported
		return true
	case m.arrival == commit.Posted: // no caller waits, so it ends with its last step
		return m.pendingContinuations > 0
	case !m.Unanswered(): // an earlier step has answered it
		return false
	}

	own := m.indexOfAnswer(answers)
	if own < 0 {
		return true // it still has no answer
	}
	return m.keyed != nil && answers[own].forwards() // the other actor's answer has to be stored under the key
}

// outlivesActivation reports whether m is a one-way message that the next activation could handle instead. That rules out the messages that
// concern only this actor instance.
func (m *trackedMessage) outlivesActivation() bool {
	switch m.arrivalCtx.Message().(type) {
	case *grains.Tick, *actor.Stopping, *actor.Terminated, *actor.ReceiveTimeout:
		return false
	}
	return m.arrival == commit.OneWay && m.noCallerWaits // steps such as that of *actor.Started count as one-way, but lack noCallerWaits
}

// isAbandoned reports whether nothing is left to do for m, and no caller can be waiting for it. replier.mu must be locked.
func (m *trackedMessage) isAbandoned() bool {
	switch {
	case m.hasOpenSteps():
		return false
	case m.stashed && m.arrival != commit.UnkeyedRequest: // it will run again; only a request without a key ends with its caller
		return false
	case m.keyed != nil: // a repeat may arrive for as long as the key is valid
		return m.keyed.Expired()
	case background.PastDeadline(m.arrivalCtx): // its caller has given up
		return true
	}

	future := actor.FutureOf(m.sender) // nil unless the caller waits in this process
	return future != nil && future.Completed()
}
