package grains

import (
	"context"
	"time"
)

// ActivationKey is the context key of a virtual actor's [Activation].
type ActivationKey struct{}

// ActivationOf returns the activation that ctx belongs to, or nil outside a virtual actor.
func ActivationOf[C context.Context](ctx C) Activation {
	a, _ := ctx.Value(ActivationKey{}).(Activation)
	return a
}

// An Activation is what the layers above package cluster may ask of a virtual actor's activation.
type Activation interface {
	// End returns why the activation is ending.
	End() End

	// BeginCall makes a move wait for c until EndCall or EndAllCalls. If c is not admitted, its method should not run.
	BeginCall(c *LongCall) (admitted bool)
	EndCall(c *LongCall)
	// EndAllCalls ends all slow calls, because the actor is stopping or restarting. It reports whether they have delayed a move.
	EndAllCalls() (stayed bool)
	// CountLimitedWork is like Awaiting.Working, for work that holds a place in a limit.
	CountLimitedWork(delta int)

	// RetryBudget returns how much longer a failed store call may be retried, or zero if it must give up. The result can shrink at
	// any time. Any goroutine may call this method and the next three.
	RetryBudget() time.Duration
	// CancelEviction keeps the activation, if it is being evicted, because it is retrying a store call.
	CancelEviction()
	// Stall shows operators that the activation is waiting for a call, until end is called. The function cause returns its last error.
	Stall(cause func() error) (end func())
	// NoteLoss counts a message whose changes could not be saved, although the store has not refused them.
	NoteLoss()
}
