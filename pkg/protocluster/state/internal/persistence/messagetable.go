package persistence

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// A messageTable finds the messages that are in progress, which means that their outcome has not been reported. It belongs to the replier,
// whose lock guards it. A message needs to be found again in two situations:
//
//   - A repeat arrives, and must wait for the first attempt instead of running the handler. It finds that attempt by its key.
//   - The message is answered after its step has ended, or returns from the stash. Only its sender then tells which message it is.
//
// A request without a key that is answered in its first step never enters the table.
type messageTable struct {
	byKey    map[string]*trackedMessage     // the requests with idempotency keys, and the reminders
	bySender map[*actor.PID]*trackedMessage // the messages that may still be answered or resumed after a step has ended
	pruneAt  int                            // the size of bySender at which it is next pruned

	completed reminder.Completions // the reminders that are done, in case their scheduler sends them again
}

// register enters msg in the table under key, where its repeats find it. It returns the context for the handler. That context has a proxy
// sender, so that the replier sees the answer even if another actor sends it.
func (rp *replier) register(msg *trackedMessage, key string) actor.Context {
	ctx := rp.withProxySender(msg)
	msg.key = key
	msg.sender = ctx.Sender()

	rp.mu.Lock()
	defer rp.mu.Unlock()
	if rp.messages.byKey == nil {
		rp.messages.byKey = make(map[string]*trackedMessage)
	}
	rp.messages.byKey[key] = msg
	return ctx
}

// withProxySender returns the context of msg with a proxy sender. The proxy passes the reply that it gets to replier.route, which sends it
// to the real caller once it may leave.
func (rp *replier) withProxySender(msg *trackedMessage) actor.Context {
	return msg.arrivalCtx.System().Internal(hooks.Key{}).WithProxySender(msg.arrivalCtx, func(reply any) {
		rp.route(heldAnswer{answerTo: msg, Message: reply})
	})
}

// inProgress returns the message with the given key, or nil if there is none or its outcome has been reported.
func (rp *replier) inProgress(key string) *trackedMessage {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.messages.byKey[key]
}

// addRepeat makes the sender of repeat receive the outcome of first, the earlier attempt with the same key.
func (rp *replier) addRepeat(first *trackedMessage, repeat actor.Context) {
	rp.mu.Lock()
	if first.reported { // its outcome has been reported since the caller looked it up
		reply := first.reportedReply
		rp.mu.Unlock()
		replyDirectly(repeat, reply)
		return
	}
	defer rp.mu.Unlock()

	// Forget the earlier repeats for which no one is waiting. A reminder's scheduler waits only for its latest attempt, and a caller only
	// until its deadline.
	if first.arrival == commit.Reminder {
		first.repeats = nil
	}
	first.repeats = slices.DeleteFunc(first.repeats, func(c actor.Context) bool { return background.PastDeadline(c) })
	first.repeats = append(first.repeats, repeat)
}

// trackBySender adds msg to bySender, so that a later answer, or its return from the stash, finds it.
func (t *messageTable) trackBySender(msg *trackedMessage) {
	if !isFuture(msg.sender) { // only a future identifies one message; an actor can be the sender of many
		return
	}

	if t.bySender == nil {
		t.bySender = make(map[*actor.PID]*trackedMessage)
	}
	if len(t.bySender) >= t.pruneAt {
		t.prune()
	}
	t.bySender[msg.sender] = msg
}

// prune removes the messages that were never answered, and for which no caller can still be waiting. It runs again when the table has
// doubled, so its cost for each message is constant.
func (t *messageTable) prune() {
	for _, msg := range t.bySender {
		if msg.isAbandoned() {
			msg.stashed = false // lets remove delete it; package actor skips a stashed request whose caller has gone
			t.remove(msg)
		}
	}

	const slack = 16 // keeps a small table from being pruned at every addition
	t.pruneAt = 2*len(t.bySender) + slack
}

// finish removes msg, and records reply as its outcome. It returns the repeats that are waiting for that reply.
func (t *messageTable) finish(msg *trackedMessage, reply any) (repeats []actor.Context) {
	t.remove(msg)
	if msg.forwardTimeout != nil { // msg was forwarded, and the wait for the other actor's answer is over
		msg.forwardTimeout.Stop()
	}

	repeats = msg.repeats
	msg.repeats = nil
	msg.reported = true
	msg.reportedReply = reply
	return repeats
}

// remove takes msg out of the table. A stashed message stays in bySender, because it must be recognized when it returns.
func (t *messageTable) remove(msg *trackedMessage) {
	if !msg.stashed {
		delete(t.bySender, msg.sender)
	}
	if msg.key != "" && t.byKey[msg.key] == msg { // a later attempt may have taken over the key
		delete(t.byKey, msg.key)
	}
}

// hasStashedKey reports whether a stashed request has stored its key. Another activation would take such a request for a repeat, and
// never finish it.
func (rp *replier) hasStashedKey() bool {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, msg := range rp.messages.byKey {
		if msg.stashed && msg.HasStoredKey() {
			return true
		}
	}
	return false
}

// abandon empties the table, because the activation has ended. It tells the waiting repeats and the schedulers of reminders to retry. The
// first caller of a request keeps waiting, since a goroutine or another actor may still answer it.
func (rp *replier) abandon() {
	rp.setFatalError(errEnded)

	// Empty the table, and collect the senders that must retry. A scheduler that has sent no repeat is waiting for its first attempt.
	var waiting []actor.Context
	rp.mu.Lock()
	for _, msg := range rp.messages.byKey {
		schedulerAwaitsFirstAttempt := msg.arrival == commit.Reminder && len(msg.repeats) == 0
		if schedulerAwaitsFirstAttempt && !msg.stashed { // the next activation gets a stashed reminder
			waiting = append(waiting, msg.arrivalCtx)
		}
		waiting = append(waiting, msg.repeats...)
		msg.repeats = nil
	}
	asyncAnswers := rp.asyncAnswers
	rp.asyncAnswers = nil
	rp.messages = messageTable{}
	rp.mu.Unlock()

	// The actor will never store the answers that other goroutines have queued for it, so route reports them without a save.
	for _, answer := range asyncAnswers {
		rp.route(answer)
	}

	// ErrNoReply says that the outcome is unknown. The retry then finds out what has been stored.
	for _, ctx := range waiting {
		if isFuture(ctx.Sender()) {
			_ = ctx.System().TrySend(ctx.Sender(), dedupe.ErrNoReply()) // fails if the caller is gone
		}
	}
}
