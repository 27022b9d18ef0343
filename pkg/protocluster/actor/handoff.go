package actor

import (
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file passes the unhandled messages of a virtual actor to its next activation:
//
//  1. When the actor stops, closeMailbox collects them in one queue, and disposeUndelivered gives that to the activation table.
//  2. When the next activation starts, the table calls prependMessages, which puts the queue ahead of the new mailbox.
//  3. fetchPrepended moves them to the actor's batch, a page at a time. The rest stay in the queue, so that an actor that stops again
//     can pass on a long one without copying it.
//
// An actor therefore handles its messages in this order: cell.batch, extras.prepended, cell.mailbox.

// pageSize is the number of prepended messages in one batch.
const pageSize = 64

// A messageQueue holds envelopes, and counts their bytes.
type messageQueue = grains.MessageQueue[Envelope]

// A mailboxHandoff has the callbacks through which the activation table, or an [AfterStop] hook, gets the unhandled messages.
type mailboxHandoff struct {
	// older removes and returns the messages that the table has buffered since before the actor was spawned. It may be nil.
	older func(self *PID) messageQueue
	// stopped receives all unhandled messages. Its parameters are those of an AfterStop hook.
	stopped func(self *PID, reason error, progress bool, undelivered messageQueue)
}

func withMailboxHandoff(h *mailboxHandoff) PropsOption { return func(p *Props) { p.own().handoff = h } }

// closeMailbox makes further sends fail, and returns the messages that the actor has not handled, oldest first.
func (c *cell) closeMailbox() (unhandled messageQueue) {
	// The table buffers new messages once the mailbox is closed, so take its older ones before that.
	if h := c.props.handoff; h != nil && h.older != nil {
		unhandled = h.older(&c.pid)
	}

	c.drainBatch(&unhandled)

	if prepended := c.extras.prepended; prepended.Len() > 0 {
		c.usage.Load().count(-prepended.Bytes())
		c.extras.prepended = messageQueue{}
		unhandled.Append(prepended)
	}

	c.mailbox.Close(&c.batch) // moves its messages to the batch
	c.drainBatch(&unhandled)
	return unhandled
}

// drainBatch empties the actor's batch, and adds the messages that another activation can handle to q.
func (c *cell) drainBatch(q *messageQueue) {
	for !c.batch.Empty() {
		item, origin := c.batch.Next()
		e, ok := c.unhandled(c.uncount(item), origin)
		if ok && !c.sentByFailedStart(item) {
			q.Push(e, queuedBytes(c.props.shedding, e))
		}
	}
}

// sentByFailedStart reports whether the actor has sent item to itself during *Started, and got no further. The next start sends it
// again, so it would pile up if starts keep failing.
func (c *cell) sentByFailedStart(item any) bool {
	m, ok := item.(*measuredMessage)
	return ok && m.fromStart && !c.madeProgress()
}

// madeProgress reports whether the actor has reached any message after its first *Started.
func (c *cell) madeProgress() bool {
	const started = 1 // c.life numbers the messages, beginning with that one
	return c.life.MessageNumber() > started
}

// unhandled returns the envelope in which to pass on a message that the actor won't handle. It returns false if the message should
// be dropped.
func (c *cell) unhandled(message any, origin senderAndMeta) (Envelope, bool) {
	u, wasStashed := message.(*unstashed)
	if wasStashed {
		message = u.message
	}
	if _, isTick := message.(*tick); isTick || isActorLocal(message) {
		return Envelope{}, false
	}

	// A handler may have replied to a request before it stashed it.
	e := Envelope{Message: message, Sender: origin.sender, Meta: origin.meta}
	switch state := origin.sender.requestState(); {
	case wasStashed && state == requestRefused: // its caller has an error, so it must not run
		return Envelope{}, false
	case wasStashed && state == requestAnswered && c.isVirtual():
		// Its caller relies on it. A handoff or a failed start rejects requests, but keeps one-way messages.
		const keyChecked = true // the grain has seen its idempotency key
		return e.oneWay(keyChecked), true
	}
	return e.oneWayIfAnswered(), true
}

// disposeUndelivered passes unhandled messages to the actor's mailboxHandoff, or rejects them if there is none.
func (c *cell) disposeUndelivered(unhandled messageQueue) {
	defer func() {
		if v := recover(); v != nil {
			logs.Panic(c.system.logger, "actor: after-stop hook or dead-letter handler panicked", v, "pid", c.pid.String())
		}
	}()
	if h := c.props.handoff; h != nil {
		h.stopped(&c.pid, c.extras.stopReason, c.madeProgress(), unhandled)
		return
	}
	for unhandled.Len() > 0 {
		e, _ := unhandled.Pop()
		c.system.refuse(&c.pid, e, ErrStopped)
	}
}

// prependMessages puts q ahead of the mailbox of a virtual actor that is starting. Its messages have been accepted, so no limit applies.
func (c *cell) prependMessages(q messageQueue) {
	if isShort(q) {
		c.prependToBatch(q)
		return
	}
	c.ensureUsage().count(q.Bytes())
	c.queued.Add(int32(q.Len()))
	c.ensureExtras().prepended = q
	c.countBatch()
}

// isShort reports whether q has no more than a mailbox may hold without counting it toward the memory quota.
func isShort(q messageQueue) bool {
	return q.Len() <= grains.UncountedMessages && q.Bytes() <= grains.UncountedMessages*heavyWeight
}

// prependToBatch puts all of q in the actor's batch, which saves allocating its extras and its mailboxUsage.
func (c *cell) prependToBatch(q messageQueue) {
	var first messages
	for q.Len() > 0 {
		e, _ := q.Pop()
		if markSentIfWanted(e) {
			first.Add(e.Message, senderAndMeta{e.Sender, e.Meta})
		}
	}
	c.putBack(first)
}

// fetchPrepended replaces the batch, which must be empty, with the next page of prepended messages. It reports whether there are any.
func (c *cell) fetchPrepended() bool {
	c.batch = messages{}
	q := &c.extras.prepended
	for q.Len() > 0 && c.batch.Len() < pageSize {
		e, bytes := q.Pop()
		switch {
		case bytes > 0: // a one-way message, which counts toward the quota until it is handled
			c.batch.Add(&measuredMessage{message: e.Message, size: bytes}, senderAndMeta{e.Sender, e.Meta})
		case markSentIfWanted(e):
			c.batch.Add(e.Message, senderAndMeta{e.Sender, e.Meta})
		default: // a request whose caller has stopped waiting
			c.queued.Add(-1)
		}
	}
	return !c.batch.Empty()
}

// markSentIfWanted marks the request e as sent, and reports false if its caller has already stopped waiting. A one-way message is
// always wanted.
func markSentIfWanted(e Envelope) bool { return FutureOf(e.Sender).MarkSent() }

// prependedCount returns the number of prepended messages that are not yet in the actor's batch.
func (c *cell) prependedCount() int {
	if c.extras == nil {
		return 0
	}
	return c.extras.prepended.Len()
}

// takenFromMailbox returns the number of messages that are ahead of those in c.mailbox.
func (c *cell) takenFromMailbox() int { return c.batch.Len() + c.prependedCount() }
