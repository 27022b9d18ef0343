package persistence

import (
	"math/rand/v2"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
)

// This file follows one request from the load of its actor's state to its reply. It makes the three repairs of the exercise Wallet:
//
//  1. A crash loses nothing that was acknowledged, because the reply leaves only after the save (batch.commit).
//  2. A retry doesn't run the handler again (deduplicator.admit), because the request's idempotency key and its reply are saved in the
//     same write as the state (saver.newChange).
//  3. A paused member overwrites nothing, because each save names the version that it builds on (saver.newChange), and the store
//     rejects it unless that is the stored one. See save.go in package memory for the store's side.

// loadState reads the state and its version, before the activation handles its first message. The hint lets the store fetch more in
// the same round trip.
func (a *activation) loadState(ctx actor.Context, hint *prefetch.Hint) error {
	loading := prefetch.With(ctx, hint)
	record, err := a.saver.read(loading, ctx.Fence())
	if err != nil {
		return err
	}

	a.resolveDoubt(record)
	if err := a.workingCopy.load(loading, record); err != nil {
		return err
	}
	if err := a.saver.finishErasure(ctx, record); err != nil {
		return err
	}
	a.saver.resumeFrom(record, a.workingCopy.history, a.workingCopy.index)
	return nil
}

// admit decides whether the handler runs for the request of ctx, which has an idempotency key. If so, it returns the request and the
// context for the handler. It returns nil if it has dealt with the request itself, as it does with a repeat.
func (d *deduplicator) admit(ctx actor.Context) (*trackedMessage, actor.Context) {
	keyed, arrival := dedupe.NewKeyedRequest(ctx, &d.client, d.replyRetention)
	if d.joinInProgress(ctx, keyed, arrival) {
		return nil, ctx
	}
	mayThrottle := arrival != commit.RetriedKey // a retry's caller needs the earlier outcome
	if mayThrottle && d.throttle.delayOrReject(ctx) {
		return nil, ctx
	}

	reply, isRepeat, err := d.storedReplies.FindReply(ctx, keyed, d.upcomingKeys)
	if err != nil {
		rejectAfterFailedLookup(ctx, err)
		return nil, ctx
	}
	if isRepeat {
		d.answerRepeat(ctx, arrival, reply)
		return nil, ctx
	}

	r := d.newTrackedMessage(ctx, arrival)
	r.keyed = keyed
	key, _ := keyed.Keys()
	return r, keyed.HandlerContext(d.replier.register(r, key))
}

// run runs the handler as the step s. The handler changes only memory, and replier.intercept keeps its reply from leaving. finishStep
// then collects the new state, the key and the reply, and addToBatch commits them, unless more steps may share their transaction.
func (rn *runner) run(s *step, handler actor.ReceiveFunc) {
	rn.bufferOutput()
	rn.schedules.beginStep()
	finished := false
	defer func() {
		if !finished {
			rn.finishAfterPanic(s)
		}
	}()

	rn.declareReadOnly(s)
	rn.begin(s)
	rn.callHandler(s, handler)
	rn.awaitAnswer(s)

	pending := rn.finishStep(s, s.endOnReturn())
	mayWait := rn.mayWaitForBatch(pending)
	rn.normalizeAfter(s)
	finished = true

	rn.release(s)
	rn.addToBatch(pending, mayWait)
}

// commit saves steps in one transaction, and only then sends their replies. If the save fails, their callers get errors instead, and
// the activation stops, so that the next one starts from what is stored.
func (b *batch) commit(steps []*finishedStep) {
	if len(steps) == 0 {
		return
	}
	if b.followsFailure(steps) {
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
// that its request has changed. The version sv.version is that of the load, or of this activation's last save.
func (sv *saver) newChange(c *changes) *driver.Change {
	change := &driver.Change{
		ID: sv.client.ID(),

		State:   c.state,
		Replies: slices.Clip(lastOfEach(c.replies, replyKey)), // each has its request's key

		From:    sv.version, // the store rejects the change unless it has this version
		Version: sv.version + max(1, uint64(len(c.events))),

		Token:  sv.token,              // it also rejects the change once a newer activation has loaded the state
		Writer: rand.Uint64N(1 << 63), // lets it recognize a retry of this write
	}
	sv.addOtherChanges(change, c)
	return change
}
