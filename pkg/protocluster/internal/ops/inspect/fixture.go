package inspect

import "context"

// A Fixture is the part of a grains.Persistence that package testkit uses. A state is a pointer to the kind's state type, and V is
// driver.Value.
type Fixture[V any] interface {
	// StoreState replaces the stored state of an identity that is not active.
	StoreState(ctx context.Context, kind, identity string, state any) error
	// CopyState returns a deep copy of the state of the handler that ctx belongs to.
	CopyState(ctx context.Context) (any, error)

	DecodeState(stored V) (any, error)
	DecodeEvent(stored V) (any, error)
	// ReplayTwice checks that a journal's events always yield the same state.
	ReplayTwice(events []V, between func()) (event V, field string)
}
