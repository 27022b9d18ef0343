package actor

import (
	"errors"
	"math"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/mpsc"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file has the slow path of cell.post. A virtual actor whose mailbox is long, or that is starting or stalled, screens each
// message: a request must have enough time left (shedding.go), and a one-way message must fit in the memory quota (quota.go).

// postToLongQueue is the rest of post for a message that Push has rejected with err. The queue may hold room messages.
func (c *cell) postToLongQueue(e Envelope, weight int64, room int, err error) error {
	switch {
	case !c.isVirtual() || !errors.Is(err, mpsc.ErrFull):
		return pushError(err)
	case e.forwarded(): // only the limit on bytes applies to it
		if room == 0 {
			c.queued.Add(1)
		}
		return c.postScreened(e, weight, math.MaxInt, grains.Forwarded)
	case room == 0:
		return pushError(err)
	}
	return c.postScreened(e, weight, room, grains.Ordinary)
}

// postScreened queues e, which c.waiting already counts, if a virtual actor accepts it and has fewer than room messages.
func (c *cell) postScreened(e Envelope, weight int64, room int, access grains.Access) error {
	item, err := c.screen(e, weight, access)
	if err != nil {
		c.queued.Add(-1)
		return err
	}
	if err := c.mailbox.Push(c.withArrivalTime(item), attached{e.Sender, e.Meta}, room); err != nil {
		c.uncount(item)
		return pushError(err)
	}
	c.wake()
	return nil
}

// screen decides whether a virtual actor accepts e, and returns the item to queue.
func (c *cell) screen(e Envelope, weight int64, access grains.Access) (item any, err error) {
	_, own := e.Message.(*tick)
	switch {
	case own, isActorLocal(e.Message), grains.IsPrivate(e.Message):
		return e.Message, nil
	case e.Sender.isFuture():
		return e.Message, c.ensureUsage().admit(e)
	case c.screenFrom.has(starting) && c.InTurn():
		return &sizedMessage{message: e.Message, fromStart: true}, nil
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
