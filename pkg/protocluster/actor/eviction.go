package actor

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// evictAgainAfter is how often an eviction checks whether callers are still waiting, or descendants still working. The actor
// doesn't notice when a caller times out or a descendant finishes.
const evictAgainAfter = time.Second

// An eviction is a [PoisonPill] that an actor with pending continuations, waiting callers or working descendants declines.
// Only the actor can decide that, because any message that is ahead in its mailbox may add a continuation.
type eviction struct {
	exempt      func() bool // reports whether the actor must keep running for another reason
	onDeclined  func()      // called if the actor keeps running
	onIdle      func()      // called after that, once it has none of those
	wasDeclined bool        // declined has been called
}

func (e *eviction) decline() {
	if !e.wasDeclined {
		e.wasDeclined = true
		e.onDeclined()
	}
}

// EvictUnless is like [System.Poison], but an actor that has pending continuations by then keeps running. It calls declined
// instead, and settled once it has none. If exempt returns true by then, it keeps running too, and calls both at once.
func (i internals) EvictUnless(pid *PID, exempt func() bool, declined, settled func()) {
	if c := i.s.local(pid); c != nil {
		e := &eviction{exempt: exempt, onDeclined: declined, onIdle: settled}
		_ = c.post(Envelope{Message: e}) // an error means that it has stopped
	}
}

// handleEviction handles e, which has arrived or has been queued again.
func (c *cell) handleEviction(e *eviction) {
	switch {
	case c.hasAwaitedContinuations():
		c.extras.eviction = e
		e.decline()
	case c.owesReplies(), c.waitsForDescendants():
		e.decline()
		time.AfterFunc(evictAgainAfter, func() { _ = c.post(Envelope{Message: e}) }) // an error means that the actor has stopped
	case e.wasDeclined || e.exempt():
		e.decline()
		e.onIdle()
	default:
		if c.pendingCount.Load() > 0 {
			c.extras.interrupted = max(c.extras.interrupted, grains.Requested) // the next call must not wait for ticks
		}
		c.handlePoisonPill()
	}
}

// hasAwaitedContinuations reports whether a continuation is pending. A tick's grain.Await doesn't count, because those of several timers
// might never all be finished at once.
func (c *cell) hasAwaitedContinuations() bool {
	needed := func(k *continuation) bool { return !k.ofTick || k.class == grains.NotRetried }
	return c.pendingCount.Load() > 0 && slices.ContainsFunc(c.extras.pending, needed)
}

// setPending records the number of continuations that remain. Once the actor has no work, it queues a declined eviction again.
func (c *cell) setPending(n int32) {
	c.pendingCount.Store(n)
	if e := c.extras.eviction; e != nil && !c.hasAwaitedContinuations() {
		c.extras.eviction = nil
		_ = c.post(Envelope{Message: e}) // an error means that the actor has stopped
	}
}
