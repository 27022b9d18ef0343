package actor

import (
	"errors"
	"math"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/mpsc"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file has the slow path of cell.post. A virtual actor whose mailbox is long, or that is starting or stalled, screens each
// message: a request must have enough time left (shedding.go), and a one-way message must fit in the memory quota (quota.go).

// unscreenedLength returns the mailbox length up to which e is accepted without being screened. For a one-way message, it also
// returns the weight, if it has had to measure that.
func (c *cell) unscreenedLength(e Envelope) (length int, weight int64) {
	if e.Sender.isFuture() {
		return c.screening.lengthFor(e.Sender), weightUnknown
	}
	return c.uncountedLength(e.Message)
}

// postToLongQueue is the rest of post for a message that Push has rejected with err. The queue may hold capacity messages.
func (c *cell) postToLongQueue(e Envelope, weight int64, capacity int, err error) error {
	switch {
	case !c.isVirtual() || !errors.Is(err, mpsc.ErrFull):
		return pushError(err)
	case e.forwarded(): // only the limit on bytes applies to it
		if capacity == 0 { // reserve has not counted it
			c.queued.Add(1)
		}
		return c.postScreened(e, weight, math.MaxInt, grains.Forwarded)
	case capacity == 0:
		return pushError(err)
	}
	return c.postScreened(e, weight, capacity, grains.Ordinary)
}

// postScreened queues e, which c.queued already counts, if a virtual actor accepts it and has fewer than capacity messages.
func (c *cell) postScreened(e Envelope, weight int64, capacity int, access grains.Access) error {
	item, err := c.screen(e, weight, access)
	if err != nil {
		c.queued.Add(-1)
		return err
	}
	if err := c.mailbox.Push(c.withArrivalTime(item), senderAndMeta{e.Sender, e.Meta}, capacity); err != nil {
		c.uncount(item)
		return pushError(err)
	}
	c.wake()
	return nil
}

// screen decides whether a virtual actor accepts e, and returns the item to queue.
func (c *cell) screen(e Envelope, weight int64, access grains.Access) (item any, err error) {
	_, isTick := e.Message.(*tick)
	switch {
	case isTick, isActorLocal(e.Message), grains.IsPrivate(e.Message):
		return e.Message, nil
	case e.Sender.isFuture():
		return e.Message, c.ensureUsage().admit(e)
	case c.screening.has(starting) && c.InTurn():
		return &measuredMessage{message: e.Message, fromStart: true}, nil
	}
	return c.weigh(e, weight, access)
}

// pushError returns the error for a message that the mailbox's queue has rejected with err.
func pushError(err error) error {
	if errors.Is(err, mpsc.ErrFull) {
		return &RejectedError{Reason: ErrMailboxFull}
	}
	return ErrStopped
}
