package grains

import (
	"context"
	"time"
)

// An Await is a class of calls of grain.Await. A move gives up on the classes in this order, apart from the first.
type Await uint8

// The classes.
const (
	NotRetried Await = iota // nothing would run the call again, so a move waits for it like for any other continuation
	Deferred                // its work has not begun, because the activation is about to move
	Durable                 // a posted or scheduled call, which has had the time of a stay
	Requested               // a request that its caller retries
)

// An Awaiting describes one call of grain.Await. The zero value is of the class NotRetried.
type Awaiting struct {
	Class Await
	// Abandoned is done once it is certain that the continuation won't run. It is nil for NotRetried.
	Abandoned context.Context //nolint:containedctx // it is only a signal
	// Working, unless it is nil, must be called with 1 before the work runs, and with -1 once that has returned.
	Working func(delta int)
}

// A SlowCall is a posted or scheduled call that has called grain.Await and has not ended.
type SlowCall struct {
	Method, ID string
	Began      time.Time
}

// A Stayer is the value of [ActivationKey]. If it has to move, it first stays on its member for its slow calls.
type Stayer interface {
	// BeginCall reports whether c may begin its work. If so, EndCall or EndCalls must follow.
	BeginCall(c *SlowCall) bool
	EndCall(c *SlowCall)
	// EndCalls ends all slow calls, because the actor is stopping or restarting. It reports whether the activation
	// has stayed, and no change of members is about to follow.
	EndCalls() (stayed bool)
}
