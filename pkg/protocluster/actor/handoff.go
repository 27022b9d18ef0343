package actor

import (
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file passes the unhandled messages of a virtual actor to its next activation, which inherits them. An actor's batch is the
// messages that it has taken from its mailbox, c.user, and handles next. Inherited messages enter the batch a page at a time, so a stop
// costs no more than one page and the messages that have arrived since the start. The meter counts the bytes of a long mailbox.

// pageSize is the number of inherited messages in one batch.
const pageSize = 64

type messageQueue = grains.MessageQueue[Envelope]

// A mailboxHandoff connects the activations of one identity.
type mailboxHandoff struct {
	// older, if not nil, removes and returns the messages that have been waiting outside the mailbox since before the actor was spawned.
	older func(self *PID) messageQueue
	// stopped is like [AfterStop].
	stopped func(self *PID, reason error, progress bool, undelivered messageQueue)
}

func withMailboxHandoff(s *mailboxHandoff) PropsOption { return func(p *Props) { p.own().handoff = s } }

// queuedBytes returns the bytes that e counts in a backlog. The policy is nil for an actor that is not virtual.
func queuedBytes(policy *grains.Shedding, e Envelope) int64 {
	switch {
	case e.Sender.isFuture():
		return 0
	case policy == nil:
		return grains.MessageCost
	}
	return weightOf(policy, e.Message)
}

// prependMessages puts b ahead of the mailbox of a virtual actor that is starting. Its messages have been accepted, so no limit applies.
func (c *cell) prependMessages(b messageQueue) {
	const maxUnmeteredBytes = grains.UncountedMessages * heavyWeight
	if needsNoMeter := b.Len() <= grains.UncountedMessages && b.Bytes() <= maxUnmeteredBytes; needsNoMeter {
		var first messages
		for b.Len() > 0 {
			if e, _ := b.Pop(); markSentIfWanted(e) {
				first.Add(e.Message, attached{e.Sender, e.Meta})
			}
		}
		c.putBack(first)
		return
	}

	c.ensureUsage().count(b.Bytes())
	c.queued.Add(int32(b.Len()))
	c.ensureExtras().prepended = b
	c.countBatch()
}

// markSentIfWanted marks the request e as sent, and reports false if its caller has already stopped waiting. A one-way message is
// always wanted.
func markSentIfWanted(e Envelope) bool { return FutureOf(e.Sender).MarkSent() }

// prependedCount returns the number of inherited messages that are not yet in the actor's batch.
func (c *cell) prependedCount() int {
	if c.extras == nil {
		return 0
	}
	return c.extras.prepended.Len()
}

// takenFromMailbox returns the number of messages that are ahead of those in c.user.
func (c *cell) takenFromMailbox() int { return c.batch.Len() + c.prependedCount() }

// fetchPrepended replaces the batch, which must be empty, with the next page of inherited messages. It reports whether there are any.
func (c *cell) fetchPrepended() bool {
	c.batch = messages{}
	for b := &c.extras.prepended; b.Len() > 0 && c.batch.Len() < pageSize; {
		switch e, bytes := b.Pop(); {
		case bytes > 0:
			c.batch.Add(&sizedMessage{message: e.Message, size: bytes}, attached{e.Sender, e.Meta})
		case markSentIfWanted(e):
			c.batch.Add(e.Message, attached{e.Sender, e.Meta})
		default: // its caller has stopped waiting
			c.queued.Add(-1)
		}
	}
	return !c.batch.Empty()
}

// closeMailbox makes further sends fail, and returns the messages that the actor has not handled, oldest first.
func (c *cell) closeMailbox() (rest messageQueue) {
	if s := c.props.handoff; s != nil && s.older != nil {
		rest = s.older(&c.pid) // first, because newer messages wait in the same place once the mailbox is closed
	}
	c.drainBatch(&rest)

	if inherited := c.extras.prepended; inherited.Len() > 0 {
		c.usage.Load().count(-inherited.Bytes())
		c.extras.prepended = messageQueue{}
		rest.Append(inherited)
	}

	c.mailbox.Close(&c.batch)
	c.drainBatch(&rest)
	return rest
}

// drainBatch moves the messages of the actor's batch to rest. An actor that got no further than *Started leaves none of those that it
// has sent to itself, since each failed start would add more.
func (c *cell) drainBatch(rest *messageQueue) {
	for !c.batch.Empty() {
		item, with := c.batch.Next()
		sized, _ := item.(*sizedMessage)
		e, ok := c.unhandled(c.uncount(item), with)
		sentByFailedStart := sized != nil && sized.fromStart && !c.madeProgress()
		if ok && !sentByFailedStart {
			rest.Push(e, queuedBytes(c.props.shedding, e))
		}
	}
}

// madeProgress reports whether the actor has reached any message after its first *Started.
func (c *cell) madeProgress() bool {
	const started = 1 // c.life numbers the messages, beginning with that one
	return c.life.Number() > started
}

// unhandled returns the envelope of message. It returns false if the message is meaningful only to this actor, or this actor has stashed
// and refused it.
func (c *cell) unhandled(message any, with attached) (Envelope, bool) {
	u, wasStashed := message.(*unstashed)
	if wasStashed {
		message = u.message
	}
	_, isTick := message.(*tick)
	e := Envelope{message, with.sender, with.meta}

	switch state := with.sender.requestState(); {
	case isTick, isActorLocal(message), wasStashed && state == requestRefused:
		return Envelope{}, false
	case wasStashed && state == requestAnswered && c.isVirtual():
		const keyChecked = true           // the grain has seen its idempotency key
		return e.oneWay(keyChecked), true // as a request, it would be rejected in a move or a failed start
	}
	return e.onward(), true
}

// disposeUndelivered passes unhandled messages to the actor's succession, or rejects them if there is none.
func (c *cell) disposeUndelivered(rest messageQueue) {
	defer func() {
		if v := recover(); v != nil {
			logs.Panic(c.system.logger, "actor: after-stop hook or dead-letter handler panicked", v, "pid", c.pid.String())
		}
	}()
	if s := c.props.handoff; s != nil {
		s.stopped(&c.pid, c.extras.reason, c.madeProgress(), rest)
		return
	}
	for rest.Len() > 0 {
		e, _ := rest.Pop()
		c.system.refuse(&c.pid, e, ErrStopped)
	}
}
