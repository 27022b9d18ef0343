// Package prefetch lets a store read all that an activation needs in the round trip of its Load. It does the same for the
// schedules that a handler looks up (schedules.go), and for the records of a list of identities (records.go).
//
// The activation still makes its separate calls, with the same context, and the store answers them
// from the [Hint]. A type that wraps the store therefore sees every call.
//
// The hint is in the context, rather than a parameter, because it has to pass through the Load, Journal and ReplyKeys of
// programs' wrappers, whose signatures would all have to change.
package prefetch

import (
	"context"
	"sync/atomic"
	"time"
)

// Limit is the number of events, and of keys, that a store reads ahead at most. It covers the default
// interval between the snapshots of all but very large states.
const Limit = 128

// A Hint describes the Load of an activation, and says what it will read afterward.
type Hint struct {
	Events, Keys bool
	// Now is the time by which keys have expired.
	Now time.Time
	// Patient lets the Load outlast its context while it receives data. That context only guards against a lost response.
	Patient bool

	Found atomic.Value // what the store has read, in a form of its own
}

type key struct{}

// With returns a context that carries h.
func With(ctx context.Context, h *Hint) context.Context { return context.WithValue(ctx, key{}, h) }

// From returns the hint of ctx, or nil.
func From(ctx context.Context) *Hint {
	h, _ := ctx.Value(key{}).(*Hint)
	return h
}
