package persistence

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
)

// This file follows one request from the load of its actor's state to its reply. It makes the three repairs that the workshop's
// exercise Wallet asks for:
//
//  1. A crash loses nothing that was acknowledged, because the reply leaves only after the save (batch.commit).
//  2. A retry doesn't run the handler again (deduplicator.admit), because the request's idempotency key and its reply are saved in the
//     same write as the state (saver.newChange).
//  3. A paused member overwrites nothing, because each save names the version that it builds on (saver.newChange), and the store
//     rejects it unless that is the stored one. See save.go in package memory for the store's side.
//
// The functions are in the order in which they run. Each belongs to another part of the activation, whose own file has the special cases.

// loadState reads the state and its version, before the activation handles its first message. The hint lets the store fetch more in
// the same round trip.
func (a *activation) loadState(ctx actor.Context, hint *prefetch.Hint) error {
	loading := prefetch.With(ctx, hint)
	record, err := a.saver.read(loading, ctx.Fence()) // the fencing token makes the store reject the saves of earlier activations
	if err != nil {
		return err
	}

	// The record shows whether the previous activation's last save was applied, if that was unknown.
	a.resolveDoubt(record)

	if err := a.workingCopy.load(loading, record); err != nil { // decodes the state
		return err
	}
	if err := a.saver.finishErasure(ctx, record); err != nil { // in case a crash has interrupted state.Erase
		return err
	}

	a.saver.resumeFrom(record, a.workingCopy.history, a.workingCopy.index) // the next save builds on this version
	return nil
}

// admit decides whether the handler runs for the request of ctx, which has an idempotency key. If so, it returns the trackedMessage and
// the context for the handler. It returns nil if it has dealt with the request itself, as it does with a repeat.
func (d *deduplicator) admit(ctx actor.Context) (*trackedMessage, actor.Context) {
	// keyed describes the request. arrival says whether its key is the caller's own, or the library's for a first attempt or a retry.
	keyed, arrival := dedupe.NewKeyedRequest(ctx, &d.client, d.replyRetention)

	// If an earlier attempt is still running, this one waits for its reply.
	if d.joinInProgress(ctx, keyed, arrival) {
		return nil, ctx
	}

	// An overloaded store may cause a rejection, but not of a retry, whose caller needs to learn the earlier outcome.
	mayThrottle := arrival != commit.RetriedKey
	if mayThrottle && !d.throttle.admitRequest(ctx) {
		return nil, ctx
	}

	// If an earlier attempt has finished, its reply is stored under the key. The same query may look up the next requests' keys.
	reply, isRepeat, err := d.storedReplies.FindReply(ctx, keyed, d.upcomingKeys)
	if err != nil {
		rejectAfterFailedLookup(ctx, err)
		return nil, ctx
	}
	if isRepeat {
		d.answerRepeat(ctx, arrival, reply)
		return nil, ctx
	}

	// This is the first attempt. Once it is registered, its repeats find it in progress.
	msg := d.newTrackedMessage(ctx, arrival)
	msg.keyed = keyed
	key, _ := keyed.Keys()
	handlerCtx := d.replier.register(msg, key)
	return msg, keyed.HandlerContext(handlerCtx) // the handler's own calls get keys that are derived from this one
}

// run runs the handler as the given step, and passes the step's changes and its reply to the batch.
func (rn *runner) run(step *step, handler actor.ReceiveFunc) {
	rn.bufferOutput()                   // what the handler sends to streams waits for the save, like its reply
	rn.schedules.stepBegan = time.Now() // for the grain's schedules, if it has any

	panicked := true // until the step has been finished
	defer func() {
		if panicked {
			rn.finishAfterPanic(step)
		}
	}()

	// The handler changes only memory, and replier.intercept keeps its reply from leaving.
	rn.declareReadOnly(step) // notes whether the step is a read
	rn.begin(step)           // sets a savepoint, so that a failure can be undone
	rn.callHandler(step, handler)
	rn.awaitAnswer(step) // keeps a posted call open if it has promised to answer later

	// Collect the new state, the key and the reply, or undo the changes if the handler has failed.
	finished := rn.finishStep(step, step.endOnReturn())
	mayWait := rn.mayWaitForBatch(finished)
	rn.normalizeAfter(step) // gives the state in memory the form in which a load would return it
	panicked = false
	rn.recycleStep(step)

	// This calls commit at once, unless later steps may share the transaction.
	rn.addToBatch(finished, mayWait)
}

// commit saves steps in one transaction, and only then sends their replies. If the save fails, their callers get errors instead, and
// the activation stops, so that the next one starts from what is stored.
func (b *batch) commit(steps []*finishedStep) {
	if len(steps) == 0 {
		return
	}
	if b.followsFailure(steps) { // the steps may build on changes that were never saved
		b.replier.reportNotSaved(steps, errEarlierSave)
		return
	}

	if err := b.save(steps); err != nil {
		b.handleFailedSave(steps, err)
		return
	}
	b.replier.reportSaved(steps)
}

// newChange returns the write that stores c. The store applies all of it or nothing, so no crash can separate a key from the state
// that its request has changed. The version sv.version is that of the load, or of this activation's last save. A save advances it
// by one, or by the number of a journal's events.
func (sv *saver) newChange(c *changes) *driver.Change {
	change := &driver.Change{
		ID: sv.client.ID(),

		State:   c.state,
		Replies: slices.Clip(lastOfEach(c.replies, replyKey)), // each has its request's key

		From:    sv.version, // the store rejects the change unless it has this version
		Version: sv.version + max(1, uint64(len(c.events))),

		Token:  sv.token,              // the store also rejects the change once a newer activation has loaded the state
		Writer: rand.Uint64N(1 << 63), // lets the store recognize a retry of this write
	}
	sv.addOtherChanges(change, c)
	return change
}
