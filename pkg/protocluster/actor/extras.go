package actor

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// extras holds the state that most actors never need.
type extras struct {
	children         map[*cell]struct{}
	descendants      *descendants // nil unless it is a virtual actor that has spawned a child
	watches          watches
	behavior         ReceiveFunc // nil until Become
	stash            messages
	prepended        messageQueue  // left by the previous activation; comes between the batch and the mailbox
	afterPill        messages      // queued after the PoisonPill of a winding-down actor
	pending          continuations // continuations that have not run yet
	eviction         *eviction     // declined, and waiting for the pending continuations
	timers           timers.Owner  // the actor's timers in the Scheduler
	quietTick        uint64        // 1 + the number of the latest timer message that implements NotInfluenceReceiveTimeout
	timer            *receiveTimer
	failures         map[*cell][]pastFailure // recent failures of its children, and its own if it is a root actor
	lastUsed         time.Time
	stopReason       error // the failure that is stopping the actor, if any
	failedBeforeStop bool  // it had failed when told to stop, so its state may be inconsistent
	drainsChildren   bool  // it poisons its children when it stops; see deactivation.go
	drainedByParent  bool  // its parent has poisoned it in a deactivation

	interrupted     grains.Await // see internals.InterruptUpTo
	finishBy        time.Time    // when a winding-down actor stops waiting for its continuations
	stashLenAtTimer int          // the length of stash when finishBy was set
}

// ensureExtras returns c.extras, allocating it if necessary.
func (c *cell) ensureExtras() *extras {
	if c.extras == nil {
		c.extras = new(extras)
	}
	return c.extras
}
