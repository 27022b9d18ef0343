package storeclient

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file tracks whether the store responds, and how fast. The cluster uses that to notice a member that has lost its store.

// pingTimeout exceeds AttemptTimeout, so that a store that is only slow still answers.
const pingTimeout = 3 * time.Second

// health records how a store responds to the calls of one kind's activations.
type health struct {
	answered    atomic.Uint64
	lastFailure atomic.Pointer[time.Time]

	readTook, writeTook atomic.Int64 // the duration of the last successful attempt
}

// observe records the result of a call. A refusal is both an answer and a failure: it shows neither that the member has lost the
// store, nor that it could do another member's work.
func (h *health) observe(err error) {
	isConflict := errors.Is(err, driver.ErrStale) || errors.Is(err, driver.ErrDuplicate) || errors.Is(err, wire.ErrRowLocked)
	if isConflict || storeResponded(err) {
		h.answered.Add(1)
	}
	if err != nil && !isConflict {
		h.lastFailure.Store(new(time.Now()))
	}
}

// storeResponded reports whether the store has responded to a call with the given result, even if it rejected the call.
func storeResponded(err error) bool {
	return err == nil || errors.Is(err, driver.ErrStale) || errors.Is(err, wire.ErrRefused)
}

// Calls returns how many calls of b's clients the store has answered, and when one last failed.
func (b *Backend) Calls() (answered uint64, lastFailure time.Time) {
	if at := b.health.lastFailure.Load(); at != nil {
		lastFailure = *at
	}
	return b.health.answered.Load(), lastFailure
}

// Latency returns how long the last successful read or write of b's clients took, whichever is longer.
func (b *Backend) Latency() time.Duration {
	return time.Duration(max(b.health.readTook.Load(), b.health.writeTook.Load()))
}

// Time returns the time on the store's server, or the zero time if the store has no clock of its own.
func (b *Backend) Time(ctx context.Context) (time.Time, error) {
	if server, ok := b.Store.Base().(interface {
		ServerTime(context.Context, hooks.Key) (time.Time, error)
	}); ok {
		return server.ServerTime(ctx, hooks.Key{})
	}
	return time.Time{}, nil
}

// Ping returns nil if a read of the store succeeds within pingTimeout. It reads an identity of the given kind, because a wrapped store may
// know only the program's own kinds. Without a token, that changes nothing.
func (b *Backend) Ping(ctx context.Context, kind string) error {
	return Once(context.WithValue(ctx, grains.Ping{}, true), pingTimeout, func(ctx context.Context) error {
		_, err := b.Store.Load(ctx, cluster.Identity{Kind: kind, Identity: "protocluster.ping"}, actor.Token{})
		return err
	})
}
