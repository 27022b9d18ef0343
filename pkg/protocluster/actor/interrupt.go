package actor

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// AllowInterruptAs sets the class of the continuation that the handler has just registered, whose message will be delivered
// again if it never runs. The actor calls interrupted if it gives up on the continuation.
func (internals) AllowInterruptAs(c Context, class grains.Await, interrupted func()) {
	pending := c.cell.extras.pending
	k := pending[len(pending)-1]
	k.class, k.interrupted = class, interrupted
}

// InterruptUpTo keeps a graceful stop of a local actor from waiting for the continuations of the classes up to the given one.
// It neither begins a stop nor cuts any other work short.
func (i internals) InterruptUpTo(pid *PID, upTo grains.Await) {
	if c := i.s.local(pid); c != nil {
		c.postSystem(inTurn(func() { c.ensureExtras().interrupted = max(c.ensureExtras().interrupted, upTo) }))
	}
}

// givesUp reports whether a graceful stop no longer waits for k.
func (c *cell) givesUp(k *continuation) bool {
	return k.class != grains.NotRetried && k.class <= c.extras.interrupted
}

// mayInterrupt reports whether a winding-down actor waits only for continuations that it has given up on.
func (c *cell) mayInterrupt() bool {
	needed := func(k *continuation) bool { return !c.givesUp(k) }
	return !slices.ContainsFunc(c.extras.pending, needed) && !c.awaitsChildren() && !c.hasHeldReplies()
}
