package actor

import "time"

// receiveTimer is the timer for one call to SetReceiveTimeout.
type receiveTimer struct {
	after time.Duration
	timer *time.Timer
}

func (c *cell) setReceiveTimeout(d time.Duration) {
	c.cancelReceiveTimeout()
	if d <= 0 {
		return
	}
	if d < time.Millisecond {
		c.warnOfShortTimeout(d)
	}

	t := &receiveTimer{after: d}
	extras := c.ensureExtras()
	extras.timer, extras.lastUsed = t, time.Now()
	t.timer = time.AfterFunc(d, func() { c.postSystem(inTurn(func() { c.checkIdle(t) })) })
}

// warnOfShortTimeout warns, once for each system, of a timeout that protoactor-go would have ignored.
func (c *cell) warnOfShortTimeout(d time.Duration) {
	if c.system.warnedOfTimeout.CompareAndSwap(false, true) {
		c.system.logger.Warn("actor: a receive timeout is less than a millisecond, so it fires constantly; "+
			"check its unit, or use 0 for none",
			"pid", c.pid.String(), "timeout", d)
	}
}

func (c *cell) cancelReceiveTimeout() {
	if c.extras != nil && c.extras.timer != nil {
		c.extras.timer.timer.Stop()
		c.extras.timer = nil
	}
}

// checkIdle sends *ReceiveTimeout if the actor has been idle long enough and its mailbox
// is empty, and then rearms the timer. Reading the clock for each message and resetting
// the timer only here is much cheaper than resetting it for each message.
func (c *cell) checkIdle(t *receiveTimer) {
	if c.extras == nil || c.extras.timer != t {
		return
	}
	left := t.after - time.Since(c.extras.lastUsed)
	if c.phase != running || c.takenFromMailbox() > 0 || !c.mailbox.Empty() || left <= 0 && !c.mayHandleNext() {
		left = t.after
	}
	if left > 0 {
		t.timer.Reset(left)
		return
	}
	c.extras.lastUsed = time.Now()
	t.timer.Reset(t.after)
	c.invokeLifecycle(&ReceiveTimeout{})
}

// postponeReceiveTimeout records that the actor, which has a receive timeout, has just handled message.
func (c *cell) postponeReceiveTimeout(message any) {
	if _, quiet := message.(NotInfluenceReceiveTimeout); !quiet {
		c.extras.lastUsed = time.Now()
	}
}
