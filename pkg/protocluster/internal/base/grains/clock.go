package grains

import (
	"context"
	"errors"
	"time"
)

// ErrWrongClock means that a member has not called a store, because the other clocks have outvoted its own.
var ErrWrongClock = errors.New("this member's clock is wrong")

// A StoreClock is the value of [StateKey].
type StoreClock interface {
	// StoreTime returns the time on the store's server, or the zero time if the store has no clock of its own.
	StoreTime(ctx context.Context) (time.Time, error)
}
