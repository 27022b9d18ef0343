package actor

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file measures how long messages wait in the mailbox of a virtual actor whose kind asks for
// that. A message that finds the actor idle and a worker free does not wait, and costs no clock reading.

// epoch returns a time in the past, relative to which arrivals are stored. Unlike time.Now, time.Since
// reads only one clock.
func (c *cell) epoch() time.Time { return c.props.shedding.WaitEpoch }

// withArrivalTime returns the item to queue in place of item.
func (c *cell) withArrivalTime(item any) any {
	if !c.screening.enabled() { // it is not a virtual actor
		return item
	}
	return c.stampIfBusy(item)
}

// stampIfBusy adds the time of arrival to item if waits are measured, and the actor or the workers are busy.
func (c *cell) stampIfBusy(item any) any {
	if !c.measuresWaits() || c.runState.Load() == idle && !c.system.workers.Queue().Delayed() {
		return item
	}
	return c.stamped(item)
}

// measuresWaits reports whether the waits of the actor's messages are measured.
func (c *cell) measuresWaits() bool { return c.screening.enabled() && !c.epoch().IsZero() }

// stamped returns item with its time of arrival, unless it is one of the library's own messages.
func (c *cell) stamped(item any) any {
	if _, own := item.(*tick); own || isActorLocal(item) || grains.IsPrivate(item) {
		return item
	}
	w, ok := item.(*measuredMessage)
	if !ok {
		w = &measuredMessage{message: item}
	}
	w.arrived = max(time.Since(c.epoch()), 1) // zero would mean that it is not measured
	return w
}

// Waited returns how long the message of c was in the mailbox, or zero if that was not measured. Only the actor may call it.
func (internals) Waited(c Context) time.Duration {
	item, _ := c.cell.batch.Last()
	if w, ok := item.(*measuredMessage); ok && w.arrived != 0 {
		return max(time.Since(c.cell.epoch())-w.arrived, 0)
	}
	return 0
}
