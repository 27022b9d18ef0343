package actor

import "time"

// unstash moves the stashed messages to the front of the mailbox. An answered request loses its deadline, but keeps the
// sender by which package state finds it.
func (c *cell) unstash() {
	if c.extras == nil || c.extras.stash.Empty() {
		return
	}
	var first messages
	for !c.extras.stash.Empty() {
		first.Add(c.fromStash(c.extras.stash.Next()))
	}
	poisonedByParent := c.phase == windingDown && c.extras.drainedByParent
	if poisonedByParent && time.Now().Before(c.extras.finishBy) {
		c.phase = running // they arrived ahead of the pill, which moves behind them again
		first.Add(&PoisonPill{}, senderAndMeta{})
	}
	c.putBack(first)
	c.extras.stash = messages{}
	c.noteStash(false)
}

// putBack inserts messages at the front of the mailbox.
func (c *cell) putBack(first messages) {
	c.queued.Add(int32(first.Len()))
	c.batch.PutBack(first)
	c.countBatch()
}
