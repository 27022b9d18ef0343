package actor

import "slices"

// allowInterrupt marks the continuation that the handler has just registered as one whose message will be delivered
// again if it never runs. The actor calls interrupted if an interrupt drops it.
func (c *cell) allowInterrupt(interrupted func()) {
	c.extras.pending[len(c.extras.pending)-1].interrupted = interrupted
}

// interrupt keeps a graceful stop of a local actor from waiting for the continuations that allow it. It neither begins
// a stop nor cuts any other work short.
func (s *System) interrupt(pid *PID) {
	if c := s.local(pid); c != nil {
		c.postSystem(inTurn(func() { c.ensureExtras().interrupted = true }))
	}
}

// mayInterrupt reports whether a finishing actor waits only for continuations that an interrupt has given up on.
func (c *cell) mayInterrupt() bool {
	needed := func(k *continuation) bool { return k.interrupted == nil }
	return c.extras.interrupted && !c.awaitsChildren() && !c.keepsReplies() && !slices.ContainsFunc(c.extras.pending, needed)
}
