package actor

import (
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
)

// This file passes the unhandled messages of a virtual actor to its next activation. That activation takes them into its batch a
// page at a time, so a stop costs no more than one page and the messages that have arrived since the start.

// pageSize is the number of inherited messages in one batch.
const pageSize = 64

type backlog = grains.Backlog[Envelope]

// A succession connects the activations of one identity.
type succession struct {
	// older, if not nil, removes and returns the messages that have been waiting outside the mailbox since before the actor was spawned.
	older func(self *PID) backlog
	// stopped is like [AfterStop].
	stopped func(self *PID, reason error, progress bool, undelivered backlog)
}

func withSuccession(s *succession) PropsOption { return func(p *Props) { p.own().succession = s } }

// cost returns the bytes that e counts in a backlog. The policy is nil for an actor that is not virtual.
func cost(policy *grains.Shedding, e Envelope) int64 {
	switch {
	case e.Sender.isFuture():
		return 0
	case policy == nil:
		return grains.MessageCost
	}
	return int64(max(policy.Size(e.Message), grains.MessageCost))
}

// inherit puts b ahead of the mailbox of a virtual actor that is starting. Its messages have been accepted, so no limit applies.
func (c *cell) inherit(b backlog) {
	if light := b.Len() <= grains.Unweighed && b.Bytes() <= grains.Unweighed*heavyWeight; light { // it needs no meter
		var first messages
		for b.Len() > 0 {
			if e, _ := b.Pop(); FutureOf(e.Sender).MarkSent() {
				first.Add(e.Message, attached{e.Sender, e.Meta})
			}
		}
		c.putBack(first)
		return
	}

	c.ensureMeter().count(b.Bytes())
	c.waiting.Add(int32(b.Len()))
	c.ensureExtras().inherited = b
	c.countBatch()
}

// inherited returns the number of inherited messages that are not yet in the actor's batch.
func (c *cell) inherited() int {
	if c.extras == nil {
		return 0
	}
	return c.extras.inherited.Len()
}

// taken returns the number of messages that are ahead of those in c.user.
func (c *cell) taken() int { return c.run.Len() + c.inherited() }

// fetchInherited replaces the batch, which must be empty, with the next page of inherited messages. It reports whether there are any.
func (c *cell) fetchInherited() bool {
	c.run = messages{}
	for b := &c.extras.inherited; b.Len() > 0 && c.run.Len() < pageSize; {
		switch e, bytes := b.Pop(); {
		case bytes > 0:
			c.run.Add(&weighed{message: e.Message, size: bytes}, attached{e.Sender, e.Meta})
		case FutureOf(e.Sender).MarkSent():
			c.run.Add(e.Message, attached{e.Sender, e.Meta})
		default: // its caller has stopped waiting
			c.waiting.Add(-1)
		}
	}
	return !c.run.Empty()
}

// closeMailbox makes further sends fail, and returns the messages that the actor has not handled, oldest first.
func (c *cell) closeMailbox() (rest backlog) {
	if s := c.props.succession; s != nil && s.older != nil {
		rest = s.older(&c.pid) // first, because newer messages wait in the same place once the mailbox is closed
	}
	c.leaveRun(&rest)

	if inherited := c.extras.inherited; inherited.Len() > 0 {
		c.meter.Load().count(-inherited.Bytes())
		c.extras.inherited = backlog{}
		rest.Append(inherited)
	}

	c.user.Close(&c.run)
	c.leaveRun(&rest)
	return rest
}

// leaveRun moves the messages of the actor's batch to rest. An actor that got no further than *Started leaves none of those that it
// has sent to itself, since each failed start would add more.
func (c *cell) leaveRun(rest *backlog) {
	for !c.run.Empty() {
		item, with := c.run.Next()
		w, _ := item.(*weighed)
		e, ok := c.unhandled(c.release(item), with)
		switch {
		case !ok, w != nil && w.fromStart && !c.madeProgress():
		case w != nil && w.size > 0:
			rest.Push(e, max(w.size, grains.MessageCost))
		default:
			rest.Push(e, cost(c.props.shedding, e))
		}
	}
}

// madeProgress reports whether the actor has reached any message after its first *Started.
func (c *cell) madeProgress() bool { return c.life.Number() > 1 }

// unhandled returns the envelope of message. It returns false if the message is meaningful only to this actor, or this actor has stashed
// and refused it.
func (c *cell) unhandled(message any, with attached) (Envelope, bool) {
	u, wasStashed := message.(*unstashed)
	if wasStashed {
		message = u.message
	}
	_, own := message.(*tick)
	e := Envelope{message, with.sender, with.meta}

	switch state := with.sender.requestState(); {
	case own, private(message), wasStashed && state == requestRefused:
		return Envelope{}, false
	case wasStashed && state == requestAnswered && c.isVirtual():
		return e.oneWay(true), true // the grain has seen its key; as a request, it would be rejected in a move or a failed start
	}
	return e.onward(), true
}

// disposeUndelivered passes unhandled messages to the actor's succession, or rejects them if there is none.
func (c *cell) disposeUndelivered(rest backlog) {
	defer func() {
		if v := recover(); v != nil {
			logs.Panic(c.system.logger, "actor: after-stop hook or dead-letter handler panicked", v, "pid", c.pid.String())
		}
	}()
	if s := c.props.succession; s != nil {
		s.stopped(&c.pid, c.extras.reason, c.madeProgress(), rest)
		return
	}
	for rest.Len() > 0 {
		e, _ := rest.Pop()
		c.system.refuse(&c.pid, e, ErrStopped)
	}
}
