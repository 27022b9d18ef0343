package persistence

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
)

// This file sends and handles posted messages. One that grain A posts to grain B takes this path:
//
//  1. A's handler calls Post. The message becomes a row in the store's outbox table, in the same transaction as A's changes.
//  2. Package outbox notifies B, whose inbox reads the row, and puts an *outbox.Attempt into B's mailbox.
//  3. handlePosted runs B's handler.
//  4. recordPosted deletes the row in the same transaction as B's changes, so the message takes effect exactly once.
//
// If B saves changes before the message's last step, recordPosted replaces the row with a placeholder, so that it doesn't run again.

// Post adds a message to the pending changes of ctx's handler. It implements state.Post.
func Post(ctx context.Context, post grains.Post) {
	a := lockPendingChanges(ctx, "Post")
	if a == nil { // ctx belongs to no running handler, which has been reported
		return
	}
	defer a.pendingMu.Unlock()

	row, err := outbox.NewMessage(ctx, &a.client, post)
	if err != nil {
		a.runner.invalidateStep(err)
		return
	}
	a.warnIfNotServed() // warns if nothing on this member delivers posted messages
	a.workingCopy.pending.posts = append(a.workingCopy.pending.posts, row)
}

// Post is the function Post for package grain, which can't import this package. It implements grains.Persistence.
func (*Kind) Post(ctx context.Context, post grains.Post) { Post(ctx, post) }

// handlePosted passes a posted message to the handler, unless it has to wait. The argument msg is nil, unless the handler has stashed the
// message earlier, and it is now returning.
func (a *activation) handlePosted(ctx actor.Context, attempt *outbox.Attempt, msg *trackedMessage, handler actor.ReceiveFunc) {
	// Tell the inbox that the message resumes or begins. Only a new one can be made to wait.
	if msg != nil {
		a.inbox.Resume(attempt)
	} else {
		msg = a.newTrackedMessage(ctx, commit.Posted)
		msg.posted = attempt
		if !a.admitLongCall(msg) { // the grain is about to move to another member, and this call may be slow enough to delay that
			a.inbox.Defer(attempt)
			return
		}
		if !a.inbox.Begin(ctx, attempt) { // for example, an earlier message must run first, or the method is paused
			a.endLongCall(msg) // undoes admitLongCall
			return
		}
	}

	// The inbox can interrupt the attempt by canceling its context, for example when an operator drops the call.
	a.runner.handle(a.inbox.Interruptible(ctx, attempt), msg, func(ctx actor.Context) {
		if !attempt.Interrupted() {
			a.inbox.Deliver(ctx, attempt, handler) // decodes the message, and calls handler
		}
	})
}

// recordPosted adds to c what package commit has decided to record about a posted message: the deletion of its row, the row's replacement
// with a placeholder, or nothing. It returns the placeholder, if any. It does nothing if attempt is nil.
func (c *changes) recordPosted(attempt *outbox.Attempt, record commit.Record, now func() time.Time) (placeholder *driver.Message) {
	if attempt == nil {
		return nil
	}

	deletedID, placeholder := attempt.Record(record, c.erase, now())
	if deletedID != "" {
		c.consumedPosts = append(c.consumedPosts, deletedID)
	}
	if placeholder != nil {
		c.posts = append(c.posts, *placeholder)
	}
	return placeholder
}

// An inboxOwner lets the inbox call back into its activation. It implements outbox.Activation, which documents the methods.
type inboxOwner struct{ a *activation }

func (o inboxOwner) Flush() bool    { return o.a.runner.flush() }
func (o inboxOwner) Later(f func()) { o.a.runner.runAfterMailbox(f) }

func (o inboxOwner) Rejects(ctx actor.Context) bool {
	const workBegun = true // a rejection would waste work that has been done for the request
	return o.a.throttle.rejectIfTooLate(ctx, workBegun)
}

func (o inboxOwner) ReminderMessage(m *statepb.Reminder) any { return o.a.reminderMessage(m) }

func (o inboxOwner) Consumed() []string { return o.a.workingCopy.pending.consumedPosts }
func (o inboxOwner) Batches() bool      { return o.a.batchesCommits }
