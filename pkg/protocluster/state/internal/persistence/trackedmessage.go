package persistence

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file tracks each message from its arrival until its outcome has been reported.

// A trackedMessage is a message of any kind, from its first step until its outcome has been reported.
type trackedMessage struct {
	commit.MessageState

	arrival commit.Arrival
	ctx     actor.Context // as the message arrived
	sender  *actor.PID    // as the handler sees it; a proxy sender if the request has a key
	key     string        // its entry in messageTable.byKey, if it has one

	keyed      *dedupe.KeyedRequest // set if it has an idempotency key
	posted     *outbox.Attempt      // set if it is from the outbox, or is a reminder with a placeholder there
	longCall   *grains.LongCall     // set while a move to another member would wait for it
	saveTicket *storeclient.Ticket  // set if it has waited for the store before it ran

	dueReminder *dueReminder // set if it is a plain reminder, unless the kind is Manual

	// These are for a posted or scheduled call whose method has returned grain.ErrLater; see awaitAnswer.
	answersLater  bool          // it is not done until it is answered
	answerArrived *actor.Future // completes once it is; nil until its other steps have ended

	noCallerWaits bool // its saves queue (see throttle.go) and are retried until the store answers

	hasAwaited   bool  // it has called grain.Await, so only its last step may change anything
	retryable    bool  // it has called grain.Await, and runs again if the continuation doesn't
	failureCause error // its first failure

	// Guarded by replier.mu, like Message.
	pendingContinuations int  // continuations that have yet to run
	stashed              bool // it will return to the handler
	// unsavedSteps counts the request's running step, plus its results that wait for a save. Invariant: while it is
	// positive, an answer from another goroutine waits for the actor.
	unsavedSteps int

	deferredRejection *heldAnswer // an answer that is postponed until the next continuation; see tryDeferRejection

	repeats        []actor.Context // later attempts that wait for the outcome
	repliedEarly   bool            // the first caller has its answer, although that is not stored yet
	reported       bool            // the outcome has been reported
	reportedReply  any             // the reply that reported it
	forwardTimeout *time.Timer     // ends the wait for another actor's answer
}

func (i *activationInfo) newTrackedMessage(ctx actor.Context, arrival commit.Arrival) *trackedMessage {
	policy := commit.Policy{Manual: i.savesManually, NoSideEffects: i.safeToRepeat}
	return &trackedMessage{MessageState: commit.New(policy, arrival), arrival: arrival, ctx: ctx, sender: ctx.Sender()}
}

// isAnswer reports whether o answers r.
func (r *trackedMessage) isAnswer(o heldAnswer) bool { return o.answerTo == r }

// outlivesActivation reports whether r is a one-way message that the next activation could handle instead.
func (r *trackedMessage) outlivesActivation() bool {
	switch r.ctx.Message().(type) {
	case *grains.Tick, *actor.Stopping, *actor.Terminated, *actor.ReceiveTimeout:
		return false
	}
	return r.arrival == commit.OneWay && r.noCallerWaits
}

// recordFailure records that r failed with err, which may be nil, and returns the failure to report.
// For a posted message or reminder, that is the first one.
func (r *trackedMessage) recordFailure(err error) error {
	if r.failureCause == nil || !r.arrival.IsPostedOrReminder() {
		r.failureCause = err
	}
	return r.failureCause
}

// hasOpenSteps reports whether r has a step that has yet to run or to be saved. The caller must hold
// replier.mu.
func (r *trackedMessage) hasOpenSteps() bool { return r.pendingContinuations+r.unsavedSteps > 0 }

// outlivesStep reports whether r can still be answered, or return to the handler, after a step with the given
// answers. The caller must hold replier.mu.
func (r *trackedMessage) outlivesStep(answers []heldAnswer) bool {
	switch {
	case r.stashed:
		return true
	case r.arrival.IsPostedOrReminder():
		return r.pendingContinuations > 0 || r.arrival == commit.Reminder
	case !r.Unanswered():
		return false
	}
	answer := r.indexOfAnswer(answers)
	if answer < 0 {
		return true
	}
	return r.keyed != nil && answers[answer].forwards() // the other actor's answer has to be stored
}

// isAbandoned reports whether nothing is left to do for r, and no caller can be waiting for it. The caller must
// hold replier.mu.
func (r *trackedMessage) isAbandoned() bool {
	switch {
	case r.hasOpenSteps(), r.stashed && r.arrival != commit.UnkeyedRequest:
		return false
	case r.keyed != nil:
		return r.keyed.Expired()
	case background.PastDeadline(r.ctx):
		return true
	}
	f := actor.FutureOf(r.sender)
	return f != nil && f.Completed()
}

// withProxySender returns the context of r with a proxy sender. Every reply to the proxy goes to route, from any sender.
func (rp *replier) withProxySender(r *trackedMessage) actor.Context {
	return r.ctx.System().Internal(hooks.Key{}).WithProxySender(r.ctx, func(reply any) {
		rp.route(heldAnswer{answerTo: r, Message: reply})
	})
}

// register gives r a key under which its repeats find it, and returns the context for its handler.
func (rp *replier) register(r *trackedMessage, key string) actor.Context {
	ctx := rp.withProxySender(r)
	r.key = key
	r.sender = ctx.Sender()
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if rp.messages.byKey == nil {
		rp.messages.byKey = make(map[string]*trackedMessage)
	}
	rp.messages.byKey[key] = r
	return ctx
}

// inProgress returns the request with the given key, or nil if there is none or its outcome has been reported.
func (rp *replier) inProgress(key string) *trackedMessage {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.messages.byKey[key]
}

// addRepeat makes the caller of repeat receive the outcome of r.
func (rp *replier) addRepeat(r *trackedMessage, repeat actor.Context) {
	rp.mu.Lock()
	reported, outcome := r.reported, r.reportedReply
	if !reported {
		if r.arrival == commit.Reminder {
			r.repeats = nil // the scheduler waits only for its latest attempt
		}
		r.repeats = append(slices.DeleteFunc(r.repeats, func(c actor.Context) bool { return background.PastDeadline(c) }), repeat)
	}
	rp.mu.Unlock()
	if reported {
		repeat.System().Send(repeat.Sender(), outcome)
	}
}

// A messageTable finds the requests that have no outcome yet.
type messageTable struct {
	bySender map[*actor.PID]*trackedMessage // requests that may still be answered or resumed after a step has ended
	byKey    map[string]*trackedMessage     // keyed requests and reminders
	pruneAt  int                            // size of bySender at which it is next pruned

	completed reminder.Completions
}

// trackBySender adds r to bySender, so that a later answer, or its return from the stash, finds it.
func (t *messageTable) trackBySender(r *trackedMessage) {
	if !isFuture(r.sender) { // only a future identifies one request; an actor can be the sender of many
		return
	}
	if t.bySender == nil {
		t.bySender = make(map[*actor.PID]*trackedMessage)
	}
	if len(t.bySender) >= t.pruneAt {
		t.prune()
	}
	t.bySender[r.sender] = r
}

// prune removes the requests that were never answered, and for which no caller can still be waiting.
func (t *messageTable) prune() {
	for _, r := range t.bySender {
		if r.isAbandoned() {
			r.stashed = false // lets remove delete it; package actor skips a stashed request whose caller has gone
			t.remove(r)
		}
	}
	const slack = 16 // keeps a small table from being pruned at every addition
	t.pruneAt = 2*len(t.bySender) + slack
}

// hasStashedKey reports whether a stashed request has stored its key, in which case another activation would take it
// for a repeat and never finish it.
func (rp *replier) hasStashedKey() bool {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, r := range rp.messages.byKey {
		if r.stashed && r.HasStoredKey() {
			return true
		}
	}
	return false
}

func (t *messageTable) remove(r *trackedMessage) {
	if !r.stashed {
		delete(t.bySender, r.sender)
	}
	if r.key != "" && t.byKey[r.key] == r {
		delete(t.byKey, r.key)
	}
}

// finish records the outcome of r, and returns the repeats that are waiting for it.
func (t *messageTable) finish(r *trackedMessage, outcome any) (repeats []actor.Context) {
	t.remove(r)
	if r.forwardTimeout != nil {
		r.forwardTimeout.Stop()
	}
	repeats = r.repeats
	r.repeats = nil
	r.reported = true
	r.reportedReply = outcome
	return repeats
}

// abandon tells the waiting repeats and schedulers to retry, because the activation has ended. The first caller of a
// request keeps waiting, since a goroutine or another actor may still answer it.
func (rp *replier) abandon() {
	rp.setFatalError(errEnded)
	var waiting []actor.Context
	rp.mu.Lock()
	late := rp.asyncAnswers
	for _, r := range rp.messages.byKey {
		if r.arrival == commit.Reminder && len(r.repeats) == 0 && !r.stashed {
			waiting = append(waiting, r.ctx)
		}
		waiting = append(waiting, r.repeats...)
		r.repeats = nil
	}

	rp.asyncAnswers = nil
	rp.messages = messageTable{}
	rp.mu.Unlock()
	for _, o := range late {
		rp.route(o)
	}

	for _, ctx := range waiting {
		if isFuture(ctx.Sender()) {
			_ = ctx.System().TrySend(ctx.Sender(), dedupe.ErrNoReply()) // fails if the caller is gone
		}
	}
}

// pacing says how a save of r waits for an overloaded store. The zero value means that it doesn't queue.
func (r *trackedMessage) pacing() storeclient.Pacing {
	if !r.noCallerWaits {
		return storeclient.Pacing{}
	}
	p := storeclient.Pacing{Ticket: r.saveTicket}
	if p.Ticket == nil {
		p.Ticket = new(storeclient.Ticket)
	}
	_, p.Stopping = r.ctx.Message().(*actor.Stopping)
	return p
}

// readContext returns the context for a read that the save of s depends on. If no caller could retry s, the read is retried until the
// store answers. s may be nil.
func (s *step) readContext(ctx context.Context) context.Context {
	if s == nil || !s.noCallerWaits {
		return ctx
	}
	return storeclient.UntilAnswered(ctx)
}
