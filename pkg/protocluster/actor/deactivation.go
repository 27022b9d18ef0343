package actor

import (
	"fmt"
	"sync"
	"time"
)

// This file lets the descendants of a virtual actor finish their queues when it stops gracefully, which happens
// without the program asking for it.
//
// The actor handles *Stopping first, so it can still use its children there, and saves its state however long they take.
// It then drains them: each child gets a PoisonPill, and drains its own children in the same way. The actor stops last,
// so its next activation never overlaps with them. Stop and Kill cut a drain short.

const (
	// listenTimeout is how long a deactivation waits for a handler that may only be listening. It is shorter than the default
	// timeout of the requests that wait for the next activation.
	listenTimeout = 3 * time.Second
	// probeEvery is how often a child that is being drained shows that it is not stuck.
	probeEvery = time.Second
	// maxSetAside limits the messages that a draining actor takes from its mailbox in search of its descendants' requests.
	// Further messages stay in the mailbox, whose limits then apply.
	maxSetAside = 1024
)

func (c *cell) isVirtual() bool { return c.props.shedding != nil }

// deactivates reports whether a graceful stop of c is part of a virtual actor's deactivation.
func (c *cell) deactivates() bool {
	return c.isVirtual() || c.extras != nil && c.extras.drainedByParent
}

// draining reports whether c is stopping, and lets its children finish their queues first.
func (c *cell) draining() bool { return c.phase == stopping && c.extras.drainsChildren }

// stopGracefully stops an actor that has finished its own work.
func (c *cell) stopGracefully() {
	c.ensureExtras().drainsChildren = c.deactivates()
	for _, descendant := range c.extras.descendants.all() {
		c.extras.descendants.cancelIfListening(descendant)
	}
	c.beginStop(nil)
}

// cancelIfListening cancels the Context of c's current handler if it is still running after listenTimeout, with no work behind it.
// Such a handler is likely to be waiting for that Context. Any goroutine may call it.
func (d *descendants) cancelIfListening(c *cell) {
	var decide sync.Once // keeps c from beginning another message during the cancellation
	timer := time.AfterFunc(listenTimeout, func() {
		decide.Do(func() {
			// The stash comes first, because its messages move to the batch.
			hasMessages := d.hasStash(c) || !c.mailbox.Empty() || c.batchLen.Load() > 0
			if !hasMessages && c.pendingCount.Load() == 0 {
				c.life.Suspend()
			}
		})
	})
	c.postSystem(inTurn(func() { decide.Do(func() { timer.Stop() }) }))
}

// poisonChild makes child stop after the messages that it has queued.
func (c *cell) poisonChild(child *cell) {
	if !c.deactivates() {
		child.poison()
		return
	}

	child.postSystem(inTurn(func() {
		child.ensureExtras().drainedByParent = true
		child.poison()
	}))
	if unlimited := c.isVirtual() && c.props.poisonChildren; !unlimited {
		child.stopIfStuck()
	}
}

// stopIfStuck stops c once it has spent finishTimeout on one message, or on failing to restart. A handler that runs until its
// Context is done would otherwise keep the identity from ever being activated again. Any goroutine may call it.
func (c *cell) stopIfStuck() {
	const timeout = finishTimeout + probeEvery
	limit := time.AfterFunc(timeout, func() { c.postSystem(&Stop{}) })

	var probe func()
	answer := inTurn(func() { // runs between two messages
		if c.phase != failing && c.phase != restarting {
			limit.Reset(timeout)
		}
		time.AfterFunc(probeEvery, probe)
	})
	probe = func() {
		if alive := c.postSystem(answer); !alive {
			limit.Stop()
		}
	}
	probe()
}

// setsMailboxAside reports whether c is draining, and takes the messages that arrive meanwhile.
func (c *cell) setsMailboxAside() bool { return c.draining() && c.extras.afterPill.Len() < maxSetAside }

// setMailboxAside passes the queued messages of a draining actor to setAside.
func (c *cell) setMailboxAside() {
	for range turnBudget {
		if !c.setsMailboxAside() || c.batch.Empty() && !c.fillBatch() {
			break
		}
		c.releaseCapacity()
		c.setAside(c.batch.Next())
		c.batch.Done()
	}
	c.countBatch()
	c.stopMeasuring() // waiting for the children is not overload
}

// setAside disposes of a message that c won't handle, because it is about to stop. If c waits for its children, one of them may be
// blocked on the message. An actor without an AfterStop hook then rejects it immediately. Any other actor rejects only its
// descendants' requests, and keeps the rest for the hook.
func (c *cell) setAside(message any, origin senderAndMeta) {
	waitsForChildren := c.props.poisonChildren || c.draining()
	switch {
	case waitsForChildren && c.props.handoff == nil:
		if e, ok := c.unhandled(c.uncount(message), origin); ok {
			var one messageQueue
			one.Push(e, queuedBytes(nil, e))
			c.disposeUndelivered(one)
		}
	case (waitsForChildren || c.deactivates()) && c.isDescendantsRequest(origin.sender):
		// It is permanent for this caller, because the next activation starts only after the caller has stopped.
		why := fmt.Errorf("%w: %s is waiting for its children to stop, and cannot answer them; use Send (%w)",
			ErrStopped, displayName(&c.pid), ErrPermanent)
		if e, ok := c.unhandled(c.uncount(message), origin); ok {
			c.system.refuse(&c.pid, e, why)
		}
	default:
		c.extras.afterPill.Add(message, origin)
		if c.limit > 0 && c.props.handoff != nil {
			c.queued.Add(1) // the next activation has no more room than this mailbox
		}
	}
}

// isDescendantsRequest reports whether sender is the future of an unanswered request that a descendant of c has made.
func (c *cell) isDescendantsRequest(sender *PID) bool {
	f := FutureOf(sender.originalSender())
	if f == nil || f.Completed() {
		return false
	}
	a := f.requester.Load()
	if a == nil {
		return false
	}

	for ancestor := a.cell.parent; ancestor != nil; ancestor = ancestor.parent {
		if ancestor == c {
			return true
		}
	}
	return false
}
