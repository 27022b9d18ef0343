package grains

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

// StuckAfter is how long a handler or a tick may take before a warning is logged.
const StuckAfter = time.Minute

// A Tick is the message of a timer from grain.Every, or of a callback from Stream.OnEnd. Each has at most one in the mailbox, so a tick
// is exempt from the mailbox limit. It doesn't count as a use of its activation, and is not passed on to the next one.
type Tick struct {
	Private

	Timer any // only the package that has set the timer can name its type

	// Package state uses these to delay ticks while the store is overloaded. Only the grain accesses them.
	Saved  bool              // a step of the timer's latest tick had something to save
	Ticket *admission.Ticket // set from when the tick joins the wait queue until it runs
}

// NotInfluenceReceiveTimeout implements actor.NotInfluenceReceiveTimeout.
func (*Tick) NotInfluenceReceiveTimeout() {}
