package state

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// A receiver reads its messages from the store, and deletes them with the change that they
// cause. It needs no record of past messages: it reads only after its own changes are saved,
// and if another activation consumes a message first, the version check rejects this one's
// change.

const (
	// A receiver reads inboxPage messages at a time. Requests wait behind them, so it reads batchedInboxPage
	// only if they share a commit.
	inboxPage, batchedInboxPage = 32, 128
	// maxAttempts is the number of failed attempts after which a message is parked.
	maxAttempts = 10
	// holdFor is how long the store holds back the successors of an unfinished message.
	holdFor = 5 * time.Second
)

// An inbox reads an identity's outbox messages from the store, keeps them in order, and
// postpones those that fail.
type inbox struct {
	client     *storeClient
	page       int
	queue      []*posted          // messages that are in the mailbox
	unfinished map[string]*posted // those that are stashed or have continuations, by original ID
	nudged     bool               // a read is scheduled
	nudgers    []*actor.PID       // wait for the messages of that read to be handled
	lastRead   time.Time
	turnEnds   time.Time // until then, the next page is read without waiting for the mailbox
}

// posted is an outbox message on its way through the receiver's mailbox and handler.
type posted struct {
	grains.Private
	Message

	decoded any           // what the handler received
	reply   *actor.Future // stands in for the sender
	mark    *Message      // replaces the message once it has saved changes
	marked  bool          // the mark has been saved
	stashed bool
	erased  bool // it was deleted while it was unfinished
	blocks  bool // a later message from the sender was left in the store because of this one
}

// precedes reports whether m has to wait for p.
func (p *posted) precedes(m *Message) bool {
	return p.From == m.From && !p.Delayed && !m.Delayed && !p.stashed && p.mark == nil
}

// checkInbox handles a nudge. While the store is behind, the acknowledgment waits for the work, which
// paces the sweeper.
func (a *activation) checkInbox(ctx actor.Context) {
	switch {
	case ctx.Sender() == nil:
	case !a.client.queues.Writes.Delayed() || a.effects.noOutbox != nil:
		acknowledge(ctx.System(), ctx.Sender())
	case !gaveUp(ctx) && a.rejects(ctx, true):
		return
	default:
		a.inbox.nudgers = append(a.inbox.nudgers, ctx.Sender())
	}
	var waited time.Duration
	deadline, sent := ctx.Deadline() // the nudge that read puts after a page has none
	if sent {
		waited = nudgeTimeout - time.Until(deadline)
	}
	switch {
	case !sent && time.Now().Before(a.inbox.turnEnds):
		a.readInbox(0)
	case waited > sweepEvery && waited < time.Since(a.inbox.lastRead):
		a.readInbox(waited) // the mailbox is long, and the messages have already waited for it once
	default:
		a.readLater()
	}
}

// acknowledge answers a nudge. The reply reveals no state, so it need not be held.
func acknowledge(system *actor.System, nudger *actor.PID) {
	_ = system.TrySend(nudger, &statepb.Done{}) // fails if the nudge has timed out
}

// readLater reads the inbox after the messages that are in the mailbox now, so that one read serves
// all their nudges.
func (a *activation) readLater() {
	if a.effects.noOutbox != nil || a.inbox.nudged {
		return
	}
	a.inbox.nudged = true
	asked := time.Now()
	a.later(func() {
		a.inbox.nudged = false
		a.readInbox(time.Since(asked))
	})
}

// readInbox puts the deliverable messages at the front of the mailbox. Further pages may follow directly for a
// quarter of the time that they have waited for the mailbox, and for at most a second, since a stop may be waiting too.
func (a *activation) readInbox(waited time.Duration) {
	if waited > 0 {
		a.inbox.turnEnds = time.Now().Add(min(waited/4, time.Second))
	}
	if a.effects.noOutbox == nil && a.flush() {
		a.inbox.read(a.home, a.state.draft.consumed)
	}
	if nudgers := a.inbox.nudgers; len(nudgers) > 0 {
		a.inbox.nudgers = nil
		a.later(func() {
			a.flush()
			for _, nudger := range nudgers {
				acknowledge(a.home.System(), nudger)
			}
		})
	}
}

// consume passes a posted message to the handler. If the handler has stashed it, r is its request.
func (a *activation) consume(ctx actor.Context, p *posted, r *request, next actor.ReceiveFunc) {
	if r == nil {
		if !a.inbox.take(p) {
			return // it has to wait for an earlier message, or was read by an earlier activation
		}
		r = a.newRequest(ctx, commit.Posted)
		r.posted = p
	}
	a.handle(ctx, r, func(ctx actor.Context) {
		message, err := a.client.node.Remote().Types().Decode(p.messageType(), p.Payload.Data)
		switch {
		case p.erased:
		case err != nil:
			ctx.Respond(err)
		default:
			p.decoded = message
			next(ctx.WithMessage(message))
		}
	})
}

// advance updates the inbox after a step of a posted message.
func (a *activation) advance(s *step, plan commit.Plan, facts commit.Step) {
	p := s.posted
	a.warnIfIgnored(s, facts)
	if plan.Then != commit.Wait {
		a.finishAttempt(p, plan.Then)
		return
	}
	if a.inbox.unfinished == nil {
		a.inbox.unfinished = make(map[string]*posted)
	}
	a.inbox.unfinished[originalID(p.ID)], p.stashed = p, s.stashed
	if p.blocks && (p.stashed || p.mark != nil) {
		p.blocks = false
		a.readLater()
	}
}

// finishAttempt updates the inbox once the attempt at p has the given outcome.
func (a *activation) finishAttempt(p *posted, outcome commit.Outcome) {
	delete(a.inbox.unfinished, originalID(p.ID))
	if p.stashed = false; outcome == commit.Retry {
		a.inbox.queue = slices.DeleteFunc(a.inbox.queue, func(later *posted) bool { return p.precedes(&later.Message) })
	} else if p.blocks {
		a.readLater()
	}
}

// A postedType is what a kind has seen of one type of posted message.
type postedType struct {
	handled atomic.Bool
	warned  logs.Throttle
}

// warnIfIgnored warns if no handler has ever reacted to a posted message of this type, as happens
// when the sender is of a newer release than the receiver.
func (a *activation) warnIfIgnored(s *step, facts commit.Step) {
	p := s.posted
	seen, ok := a.postedTypes.Load(p.Payload.Type)
	if !ok {
		seen, _ = a.postedTypes.LoadOrStore(p.Payload.Type, new(postedType))
	}
	switch t := seen.(*postedType); {
	case t.handled.Load():
	case facts.Changed || facts.Answer != commit.None || facts.Pending || facts.End != commit.Returned || s.readOnly:
		t.handled.Store(true)
	case t.warned.Allow(time.Hour):
		s.ctx.Logger().Warn("state: a posted message was deleted although its handler neither changed anything nor responded; "+
			"respond to the messages that it handles, and with an error to those that it does not know",
			"type", p.Payload.Type, "id", p.ID, "from", p.From.String(), "to", p.To.String())
	}
}

// read puts the deliverable messages at the front of the mailbox. It skips the unfinished ones, and
// those that are consumed but wait for a Manual kind to save.
func (in *inbox) read(ctx actor.Context, consumed []string) {
	var messages []Message
	limit := in.page + len(in.unfinished) + len(consumed)
	in.lastRead = time.Now()
	if in.client.call(ctx, func(ctx context.Context) (err error) {
		messages, err = in.client.effects.Inbox(ctx, in.client.id, time.Now(), limit)
		return err
	}) != nil {
		return // the sweep will nudge the actor again
	}
	in.queue = nil
	var envelopes []actor.Envelope
	var blocking []*posted
	for _, m := range messages {
		if in.unfinished[originalID(m.ID)] != nil || slices.Contains(consumed, m.ID) {
			continue
		}
		if m.interrupted() {
			if in.postpone(ctx, parkUnfinished(ctx.Logger(), m, errInterrupted)) != nil {
				break
			}
			continue
		}
		if first := in.blocker(&m); first != nil {
			if !slices.Contains(blocking, first) {
				blocking = append(blocking, first)
			}
			continue
		}
		p := &posted{Message: m, reply: ctx.System().NewFuture(0)}
		in.queue = append(in.queue, p)
		envelopes = append(envelopes, actor.Envelope{Message: p, Sender: p.reply.PID(),
			Meta: &actor.Meta{Method: m.Method, Header: map[string]string{grains.MessageID: originalID(m.ID)}}})
	}
	more := len(messages) == limit && in.hold(ctx, blocking)
	page := envelopes
	var readOn *actor.Future // fails if the mailbox is full
	if more && len(envelopes) > 0 && time.Until(in.turnEnds) > maxBatchAge {
		readOn = ctx.System().NewFuture(0)
		page = append(page, actor.Envelope{Message: &statepb.Look{}, Sender: readOn.PID()})
	}
	ctx.HandleNext(page)
	if rejected := slices.IndexFunc(in.queue, func(p *posted) bool { return p.reply.Completed() }); rejected >= 0 {
		in.queue = in.queue[:rejected] // the mailbox is full
	}
	if more && (readOn == nil || readOn.Completed()) || 0 < len(in.queue) && len(in.queue) < len(envelopes) {
		nudge(in.client.node, in.client.id)
	}
}

// hold makes the store hold back the successors of unfinished messages, which would otherwise fill
// every page and keep the messages of other senders waiting. It reports whether it succeeded.
func (in *inbox) hold(ctx actor.Context, unfinished []*posted) bool {
	for _, p := range unfinished {
		m := p.Message
		m.Attempts = max(m.Attempts, 1) // the SQL stores look only among failed messages for those that hold others back
		if m.Wake = time.Now().Add(holdFor).Truncate(time.Millisecond); in.postpone(ctx, m) != nil {
			return false
		}
	}
	return true
}

// blocker returns the unfinished message that m has to wait for, or nil.
func (in *inbox) blocker(m *Message) *posted {
	for _, p := range in.unfinished {
		if p.precedes(m) {
			p.blocks = true
			return p
		}
	}
	return nil
}

// hasStashedMark reports whether a stashed message has saved changes, so that no other activation could
// finish it.
func (in *inbox) hasStashedMark() bool {
	for _, p := range in.unfinished {
		if p.stashed && p.mark != nil {
			return true
		}
	}
	return false
}

// take removes p from the queue if it is next, and reports whether it may be handled now.
func (in *inbox) take(p *posted) bool {
	if len(in.queue) == 0 || in.queue[0] != p {
		return false
	}
	in.queue = in.queue[1:]
	return in.blocker(&p.Message) == nil
}

// settle acts on the outcomes of attempts. If the activation is ending, as it is after a panic, the next
// one takes over.
func (in *inbox) settle(ctx actor.Context, handled []result, ending bool) {
	for _, r := range handled {
		switch p := r.request.posted; {
		case r.outcome == commit.Done, r.outcome == commit.Redeliver:
		case r.outcome == commit.Drop, p.erased:
			ctx.Logger().Warn("state: deleted a posted message that failed with a final error, or after it was erased",
				"id", p.ID, "from", p.From.String(), "to", p.To.String(), "error", r.cause)
		case r.outcome == commit.Park, p.marked:
			_ = in.postpone(ctx, parkUnfinished(ctx.Logger(), p.stored(), r.cause)) // otherwise the next read parks it
		case p.isMark():
			_ = in.postpone(ctx, parkUnfinished(ctx.Logger(), p.Message, r.cause)) // otherwise the operator's retry continues
		case errors.Is(r.cause, ErrIndexNotReady):
			if in.postpone(ctx, awaitIndex(ctx.Logger(), p.Message, r.cause)) != nil {
				return
			}
		case in.postpone(ctx, failAttempt(ctx.Logger(), p.Message, r.cause)) != nil:
			return // the sweep will nudge the actor again
		}
	}
	if slices.ContainsFunc(handled, func(r result) bool {
		return r.cause != nil && r.outcome != commit.Redeliver && (ending || errors.Is(r.cause, errPanicked))
	}) {
		nudge(in.client.node, in.client.id)
	}
}

func (in *inbox) postpone(ctx actor.Context, m Message) error {
	return in.client.callIn(ctx, &in.client.queues.Writes, func(ctx context.Context) error { return in.client.effects.Postpone(ctx, m) })
}

// failAttempt logs a failed attempt at m, and returns m scheduled for another attempt, or parked.
func failAttempt(log *slog.Logger, m Message, cause error) Message {
	m.Attempts++
	m.Error = storableText(cause)
	m.Wake = time.Now().Add(backoff.Delay(m.Attempts, minRetryDelay, maxRetryDelay)).Truncate(time.Millisecond)
	log = log.With("id", m.ID, "from", m.From.String(), "to", m.To.String(), "attempts", m.Attempts, "error", cause)
	if m.Attempts >= maxAttempts {
		m.Wake = time.Time{}
		log.Error("state: parked a posted message that keeps failing; fix the cause, then retry or drop the message")
	} else {
		log.Warn("state: posted message failed and will be retried")
	}
	return m
}

// awaitIndex is like failAttempt, but never parks m. The backoff grows with its age instead of its attempts.
func awaitIndex(log *slog.Logger, m Message, cause error) Message {
	m.Attempts, m.Error = max(m.Attempts, 1), storableText(cause) // only a failed message holds back others; see hold
	m.Wake = time.Now().Add(min(max(time.Since(m.Due)/2, minRetryDelay), maxRetryDelay)).Truncate(time.Millisecond)
	log.Info("state: posted message is waiting for an index", "id", m.ID, "from", m.From.String(), "to", m.To.String(), "error", cause)
	return m
}

// parkUnfinished logs that the message with the mark m cannot be finished, and returns m parked.
func parkUnfinished(log *slog.Logger, m Message, cause error) Message {
	log.Error("state: parked a posted message that saved changes and then failed, because another run could repeat them; "+
		"retry or drop the message, and have its handler change the state only in its last step",
		"id", m.ID, "from", m.From.String(), "to", m.To.String(), "error", cause)
	m.Attempts, m.Wake = m.Attempts+1, time.Time{}
	m.Error = storableText(fmt.Errorf("some changes are saved, and a retry runs the handler from the start: %w", cause))
	return m
}

func storableText(err error) string {
	return strings.ReplaceAll(strings.ToValidUTF8(fmt.Sprintf("%.1000v", err), "?"), "\x00", "?")
}
