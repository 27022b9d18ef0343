package actor

import "time"

// evictAgainAfter is how often an eviction checks whether callers are still waiting. They may also time out,
// which the actor doesn't notice.
const evictAgainAfter = time.Second

// An eviction is a [PoisonPill] that an actor with pending continuations or waiting callers declines. Only the actor can
// decide that, because any message that is ahead in its mailbox may add a continuation.
type eviction struct {
	exempt   func() bool // reports whether the actor must keep running for another reason
	declined func()      // called if the actor keeps running
	settled  func()      // called after that, once it has neither
	waits    bool        // declined has been called
}

func (e *eviction) decline() {
	if !e.waits {
		e.waits = true
		e.declined()
	}
}

// evict queues e for a local actor. The actor calls the functions of e, unless it stops first.
func (s *System) evict(pid *PID, e *eviction) {
	if c := s.local(pid); c != nil {
		_ = c.post(Envelope{Message: e}) // an error means that it has stopped
	}
}

// evicted handles e, which has arrived or has been queued again.
func (c *cell) evicted(e *eviction) {
	switch {
	case c.pending.Load() > 0:
		c.extras.eviction = e
		e.decline()
	case c.owesReplies():
		e.decline()
		time.AfterFunc(evictAgainAfter, func() { _ = c.post(Envelope{Message: e}) }) // an error means that the actor has stopped
	case e.waits || e.exempt():
		e.decline()
		e.settled()
	default:
		c.poisoned()
	}
}

// setPending records the number of continuations that remain. After the last one, it queues a declined eviction again.
func (c *cell) setPending(n int32) {
	c.pending.Store(n)
	if e := c.extras.eviction; e != nil && n == 0 {
		c.extras.eviction = nil
		_ = c.post(Envelope{Message: e}) // an error means that the actor has stopped
	}
}
