package grains

import "time"

// A Holder is the value of [ActivationKey]. It decides how long the store calls of a message without a caller are retried.
// Any goroutine may call its methods.
type Holder interface {
	// Hold takes back any eviction, because a call has failed. It returns how much longer the call may be retried, or zero if it must
	// give up. The result can shrink at any time.
	Hold() time.Duration
	// Stall shows operators that the activation is waiting for a call, until end is called. The function cause returns its last error.
	Stall(cause func() error) (end func())
	// NoteLoss counts a message whose changes could not be saved, although the store has not refused them.
	NoteLoss()
}
