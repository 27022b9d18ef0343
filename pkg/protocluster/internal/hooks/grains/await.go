package grains

import (
	"context"
	"sync/atomic"
	"time"
)

// An Await is a class of calls of grain.Await. A move gives up on the classes in this order, apart from the first.
type Await uint8

// The classes.
const (
	NotRetried Await = iota // nothing would run the call again, so a move waits for it like for any other continuation
	Durable                 // a posted or scheduled call, which has had the time of a deferred handoff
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

// A LongCall is a posted or scheduled call of a method that may use grain.Await. It has begun, and has not ended.
type LongCall struct {
	Method, ID string
	Began      time.Time
	Untried    bool // this process has seen its method neither await nor succeed
	// Stranded is set if its member is shutting down, and it has failed to call a kind of which no host is up.
	Stranded atomic.Bool
}
