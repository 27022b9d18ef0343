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

// This file sends and handles posted messages. state.Post saves a message in the store's outbox table together with the sender's
// changes. Package outbox delivers it to the recipient's inbox, and the recipient deletes its row in the same transaction as its own
// changes. If the recipient saves before it has finished, a placeholder row replaces the message, so that it doesn't run again.

// Post implements grains.Persistence.
func (*Kind) Post(ctx context.Context, p grains.Post) { Post(ctx, p) }

// Post implements state.Post.
func Post(ctx context.Context, p grains.Post) {
	a := lockPendingChanges(ctx, "Post")
	if a == nil {
		return
	}
	defer a.pendingMu.Unlock()
	m, err := outbox.NewMessage(ctx, &a.client, p)
	if err != nil {
		a.runner.invalidateStep(err)
		return
	}
	a.warnIfNotServed()
	a.workingCopy.pending.posts = append(a.workingCopy.pending.posts, m)
}

// handlePosted passes a posted message to the handler. The request r is nil, unless the handler has stashed the message, and it is now
// returning.
func (a *activation) handlePosted(ctx actor.Context, p *outbox.Attempt, r *trackedMessage, next actor.ReceiveFunc) {
	if r != nil {
		a.inbox.Resume(p)
	} else {
		r = a.newTrackedMessage(ctx, commit.Posted)
		r.posted = p
		if !a.admitLongCall(r) {
			a.inbox.Defer(p)
			return
		}
		if !a.inbox.Begin(ctx, p) {
			a.endLongCall(r)
			return
		}
	}

	a.runner.handle(a.inbox.Interruptible(ctx, p), r, func(ctx actor.Context) {
		if !p.Interrupted() {
			a.inbox.Deliver(ctx, p, next)
		}
	})
}

// recordPosted adds to c the outbox changes that record asks for: deleting the row of p, or replacing it with a
// placeholder, which it returns. It does nothing if p is nil.
func (c *changes) recordPosted(p *outbox.Attempt, record commit.Record, now func() time.Time) (placeholder *driver.Message) {
	if p == nil {
		return nil
	}
	consumed, placeholder := p.Record(record, c.erase, now())
	if consumed != "" {
		c.consumedPosts = append(c.consumedPosts, consumed)
	}
	if placeholder != nil {
		c.posts = append(c.posts, *placeholder)
	}
	return placeholder
}

// An inboxOwner adapts an activation to the interface outbox.Activation.
type inboxOwner struct{ a *activation }

func (o inboxOwner) Flush() bool    { return o.a.runner.flush() }
func (o inboxOwner) Later(f func()) { o.a.runner.runAfterMailbox(f) }

func (o inboxOwner) Rejects(ctx actor.Context) bool {
	const workBegun = true
	return o.a.throttle.rejectIfTooLate(ctx, workBegun)
}

func (o inboxOwner) ReminderMessage(m *statepb.Reminder) any { return o.a.reminderMessage(m) }

func (o inboxOwner) Consumed() []string { return o.a.workingCopy.pending.consumedPosts }
func (o inboxOwner) Batches() bool      { return o.a.batchesCommits }
