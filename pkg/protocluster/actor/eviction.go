package actor

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file has the actor's side of an eviction. The activation table decides when to ask an idle actor to stop, but only the actor
// can decide whether it may: any message that is ahead of the request in its mailbox can begin work that outlasts the handler.

// An eviction is a [PoisonPill] that a busy actor declines. An actor is busy while it has a pending continuation, a caller that
// waits for a later reply, or a descendant with work. A declined eviction never stops the actor. It keeps returning to the mailbox
// until the actor is idle, only to tell the table that it may ask again.
type eviction struct {
	isExempt    func() bool // reports whether the table has its own reason to keep the actor, such as an open stream
	onDeclined  func()      // called once, if the actor keeps running
	onIdle      func()      // called after onDeclined, once the actor is no longer busy
	wasDeclined bool
}

// EvictUnless queues an eviction for a local actor. The functions run in the actor's turn; see the fields of eviction.
func (i internals) EvictUnless(pid *PID, isExempt func() bool, onDeclined, onIdle func()) {
	if c := i.s.local(pid); c != nil {
		c.postEviction(&eviction{isExempt: isExempt, onDeclined: onDeclined, onIdle: onIdle})
	}
}

func (c *cell) postEviction(e *eviction) {
	_ = c.post(Envelope{Message: e}) // an error means that the actor has stopped
}

// evictionPollInterval is how often a declined eviction checks on waiting callers and working descendants. The actor doesn't notice
// when a caller times out or a descendant finishes.
const evictionPollInterval = time.Second

// handleEviction stops the actor, or declines e.
func (c *cell) handleEviction(e *eviction) {
	switch {
	case c.awaitsContinuations():
		c.extras.eviction = e // setPending queues it again after the last one
		e.decline()
	case c.owesReplies(), c.waitsForDescendants():
		e.decline()
		time.AfterFunc(evictionPollInterval, func() { c.postEviction(e) })
	case e.wasDeclined, e.isExempt():
		e.decline()
		e.onIdle()
	default:
		c.interruptTicks()
		c.handlePoisonPill()
	}
}

func (e *eviction) decline() {
	if !e.wasDeclined {
		e.wasDeclined = true
		e.onDeclined()
	}
}

// awaitsContinuations reports whether a pending continuation keeps the actor busy. One that a timer's tick has begun doesn't count
// if it can be interrupted, because an actor with several timers might never be without one.
func (c *cell) awaitsContinuations() bool {
	if c.pendingCount.Load() == 0 {
		return false
	}
	return slices.ContainsFunc(c.extras.pending, func(k *continuation) bool {
		interruptible := k.class != grains.NotRetried
		return !k.ofTick || !interruptible
	})
}

// interruptTicks lets an evicted actor stop without its remaining continuations, which all belong to ticks. The identity's next call
// would otherwise have to wait for them.
func (c *cell) interruptTicks() {
	if c.pendingCount.Load() > 0 {
		c.extras.interrupted = max(c.extras.interrupted, grains.Requested)
	}
}

// setPending records the number of continuations that remain. Once none keeps the actor busy, it queues a declined eviction again.
func (c *cell) setPending(n int32) {
	c.pendingCount.Store(n)
	if e := c.extras.eviction; e != nil && !c.awaitsContinuations() {
		c.extras.eviction = nil
		c.postEviction(e)
	}
}
