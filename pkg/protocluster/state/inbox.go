package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// A receiver reads its messages from the store, and deletes them with the change that they
// cause. It needs no record of past messages: it reads only after its own changes are saved,
// and if another activation consumes a message first, the version check rejects this one's
// change.

const (
	// inboxPage is the number of messages that a receiver reads at a time.
	inboxPage = 128
	// maxAttempts is the number of failed attempts after which a message is parked.
	maxAttempts = 10
)

// An inbox reads an identity's outbox messages from the store, keeps them in order, and
// postpones those that fail.
type inbox struct {
	client *storeClient
	queue  []*posted // messages that are in the mailbox
	nudged bool      // a read is scheduled
}

// posted is an outbox message on its way through the receiver's mailbox.
type posted struct {
	grains.Private
	Message

	reply   *actor.Future // stands in for the sender
	running bool          // its handler is the current step
	err     error         // why the handler failed
}

var (
	errPanicked   = errors.New("the handler panicked; see the member's log")
	errRolledBack = fmt.Errorf("%w: a posted message failed, so the unsaved changes were discarded", actor.ErrNotDelivered)
)

// checkInbox handles a nudge. One read of the inbox serves all the nudges in the mailbox.
func (a *activation) checkInbox(ctx actor.Context) {
	if ctx.Sender() != nil {
		ctx.System().Send(ctx.Sender(), &statepb.Done{}) // reveals no state, so it need not be held
	}
	if a.effects == nil || a.inbox.nudged {
		return
	}
	a.inbox.nudged = true
	a.later(ctx, func() {
		a.inbox.nudged = false
		if a.flush(ctx) {
			a.inbox.read(ctx)
		}
	})
}

// consume passes a posted message to the handler.
func (a *activation) consume(ctx actor.Context, p *posted, next actor.ReceiveFunc) {
	if !a.inbox.take(p) {
		return // an earlier message failed, or p was read by an earlier activation
	}
	a.currentRequest().posted, p.running = p, true
	a.handle(ctx, func(ctx actor.Context) {
		a.state.consumed = append(a.state.consumed, p.ID)
		message, err := a.client.node.Remote().Types().Decode(p.Payload.Type, p.Payload.Data)
		if err == nil {
			next(ctx.WithMessage(message))
			err = a.replies.heldError(ctx.Sender())
		}
		if a.request.pending > 0 {
			a.client.warnOnce("state: the handler of a posted message started a continuation, which a crash would lose; " +
				"post a follow-up message instead")
		}
		switch {
		case errors.Is(a.failure, ErrRefused):
			p.err = a.failure
		case a.failure != nil || err == nil:
		case len(a.steps) == 1 && a.request.pending == 0 && a.state.unchanged():
			p.err, a.state.consumed = err, nil
		default: // only a new activation can undo the handler's changes
			p.err, a.failure = err, errRolledBack
		}
	})
}

// read puts the deliverable messages at the front of the mailbox.
func (in *inbox) read(ctx actor.Context) {
	var messages []Message
	if in.client.call(ctx, func(ctx context.Context) (err error) {
		messages, err = in.client.effects.Inbox(ctx, in.client.id, time.Now(), inboxPage)
		return err
	}) != nil {
		return // the sweep will nudge the actor again
	}
	in.queue = nil
	var envelopes []actor.Envelope
	for _, m := range messages {
		p := &posted{Message: m, reply: ctx.System().NewFuture(0)}
		in.queue = append(in.queue, p)
		envelopes = append(envelopes, actor.Envelope{Message: p, Sender: p.reply.PID(),
			Meta: &actor.Meta{Method: m.Method, Header: map[string]string{messageIDHeader: m.ID}}})
	}
	ctx.HandleNext(envelopes)
	if rejected := slices.IndexFunc(in.queue, func(p *posted) bool { return p.reply.Completed() }); rejected >= 0 {
		in.queue = in.queue[:rejected] // the mailbox is full
	}
	if len(messages) == inboxPage || 0 < len(in.queue) && len(in.queue) < len(messages) {
		nudge(in.client.node, in.client.id)
	}
}

// take removes p from the queue if it is next, and reports whether it was.
func (in *inbox) take(p *posted) bool {
	if len(in.queue) == 0 || in.queue[0] != p {
		return false
	}
	in.queue = in.queue[1:]
	return true
}

// nextIsFirstAttempt reports whether there is a next message and it has never failed.
func (in *inbox) nextIsFirstAttempt() bool { return len(in.queue) > 0 && in.queue[0].Attempts == 0 }

// postponeFailed records a failed attempt for the posted message whose handler failed in this
// batch. If there is none but the store refused the batch with err, any of its messages may be
// the cause, so it records an attempt for each. Messages are retried in batches of their own.
func (in *inbox) postponeFailed(ctx actor.Context, steps []step, err error) {
	var failed []*posted
	for _, s := range steps {
		p := s.posted
		if p == nil {
			continue
		}
		s.posted, s.answered = nil, true // later continuations are ordinary steps without a caller
		switch {
		case p.err != nil:
			failed = []*posted{p}
		case errors.Is(err, ErrRefused):
			p.err = err
			failed = append(failed, p)
		}
	}
	if len(failed) == 0 {
		return
	}
	in.queue = nil // some of the rest may be held back now
	for _, p := range failed {
		if in.postpone(ctx, p.Message, p.err) != nil {
			return // the sweep will nudge the actor again
		}
	}
	nudge(in.client.node, in.client.id)
}

// postpone schedules another attempt at m, or parks it.
func (in *inbox) postpone(ctx actor.Context, m Message, cause error) error {
	m.Attempts++
	m.Error = strings.ReplaceAll(strings.ToValidUTF8(fmt.Sprintf("%.1000v", cause), "?"), "\x00", "?")
	m.Wake = time.Now().Add(backoff.Delay(m.Attempts, minRetryDelay, maxRetryDelay)).Truncate(time.Millisecond)
	log := ctx.System().Logger().With("id", m.ID, "from", m.From.String(), "to", m.To.String(), "attempts", m.Attempts, "error", cause)
	if m.Attempts >= maxAttempts {
		m.Wake = time.Time{}
		log.Error("state: parked a posted message that keeps failing; fix the cause, then retry or drop the message")
	} else {
		log.Warn("state: posted message failed and will be retried")
	}
	return in.client.call(ctx, func(ctx context.Context) error { return in.client.effects.Postpone(ctx, m) })
}
