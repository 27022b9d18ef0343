package actor

import (
	"cmp"
	"sync/atomic"
)

// This file protects virtual actors from overload. Without it, a queue that grows faster
// than it drains ends up starting every request just before its deadline, so that the
// actor does all the work and no caller gets a reply.
//
// While an actor has a backlog, it measures its pace, the time it takes per message. A
// request is rejected on arrival if the backlog would outlast its deadline, and again at
// the head of the queue if too little time is left. An actor without a backlog reads no
// clock and has no meter.
//
// The meter in meter.go measures and decides. This file connects it to the mailbox.

// A threshold is the queue length from which requests are screened. It is separate from
// the meter because every sender reads it.
type threshold struct {
	length atomic.Int32 // -1 if all requests are screened; 0 if the actor never sheds load
}

// enabled reports whether the actor sheds load.
func (t *threshold) enabled() bool { return t.length.Load() != 0 }

// set enables load shedding, and screens requests once n messages are queued.
func (t *threshold) set(n int32) { t.length.Store(cmp.Or(n, -1)) }

// unchecked returns the queue length up to which a message from sender is accepted without
// being screened.
func (t *threshold) unchecked(sender *PID) int {
	switch n := t.length.Load(); {
	case n == 0:
		return defaultMailboxLimit
	case sender == nil:
		return unweighed
	default:
		return int(max(n, 0))
	}
}

// queued returns the approximate number of messages in a local actor's mailbox. It may
// omit up to a few hundred messages that the actor has dequeued as a batch.
func (s *System) queued(pid *PID) int {
	c := s.local(pid)
	if c == nil {
		return 0
	}
	if m := c.meter.Load(); m != nil {
		return m.queued()
	}
	return c.user.Len()
}

// ensureMeter returns the actor's meter, allocating it if necessary.
func (c *cell) ensureMeter() *meter {
	if c.meter.Load() == nil {
		c.meter.CompareAndSwap(nil, &meter{policy: c.props.shedding, queue: &c.user, checkFrom: &c.checkFrom})
	}
	return c.meter.Load()
}

// release stops counting item toward the byte limit, and returns its message.
func (c *cell) release(item any) any {
	if w, ok := item.(*weighed); ok {
		c.meter.Load().bytes.Add(-w.size)
		return w.message
	}
	return item
}

// shed rejects the current message if it is a request with too little time left, and
// reports whether it did.
func (c *cell) shed(message any, with attached) bool {
	m := c.meter.Load()
	if m == nil || m.pace.Load() == 0 {
		return false
	}
	err := m.recheck(message, with, c.run.Len())
	if err != nil {
		c.system.refuse(&c.pid, Envelope{message, with.sender, with.meta}, err)
	}
	return err != nil
}

// trackBacklog starts or stops the measurement after a fetch.
func (c *cell) trackBacklog() {
	switch {
	case c.run.Empty():
		c.stopMeasuring()
	case c.countdown == 0 && c.checkFrom.enabled():
		c.countdown = warmUp
	}
}

// stopMeasuring ends the measurement of the current backlog, if there is one.
func (c *cell) stopMeasuring() {
	c.countdown = 0
	if m := c.meter.Load(); m != nil && !m.turn.began.IsZero() {
		m.reset()
	}
}
