// Package subscriber keeps publications from bringing an erased grain back. Their senders can't: a publication may already be in the
// mailbox when the erasure runs, or on a member that is cut off. These are the rules:
//
//   - An erasure that leaves no state stores [ErasedType] in the grain's record. The grain is erased until it stores a state or an
//     event, or the record is pruned. The other rules apply only to an erased grain.
//   - A topic marks each publication with grains.TopicHeader. The grain reads that subscription first, and drops the publication if
//     the subscription has ended. It admits all other messages.
//   - If the subscription can't be read, the publication is set aside until it can, and other messages overtake it.
//   - An activation starts lazily, whatever has caused it, because the handler of *actor.Started could save a state or subscribe again.
//     That handler runs just before the first message that is admitted. If none is, no handler runs. From then on, restarts and
//     further attempts after a failed start are ordinary ones.
//
// A [Filter] decides what is admitted, and package persistence does the rest. The package starts no goroutines.
package subscriber

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// ErasedType is the driver.Value.Type of an erased grain's state, whose JSON is nil. It is part of the stored format. Earlier releases
// ignore the type of such a value.
const ErasedType = -1

const (
	retryDelay = 2 * time.Second

	// maxDeferred is how many publications are set aside. Further ones block the mailbox, whose limit then applies.
	maxDeferred = 1024
)

// A Filter drops the publications of the subscriptions that an erasure has ended. The zero Filter is ready to use, and only its
// activation's actor may use it.
type Filter struct {
	erasedAt  uint64                  // identifies the erasure that confirmed refers to
	confirmed []subscriptions.TopicID // the topics to which the grain has been found to subscribe since then
	deferred  []actor.Envelope        // the publications that are set aside, oldest first

	retryPending bool // always set while deferred isn't empty
}

// retry is the Timer of the tick that releases the deferred publications.
type retry struct{}

// Admits reports whether the activation should handle the message of ctx now. The argument erasedAt is zero unless the grain is
// erased, and changes with each erasure.
func (f *Filter) Admits(ctx actor.Context, client *storeclient.Client, erasedAt uint64) bool {
	if tick, ok := ctx.Message().(*grains.Tick); ok && tick.Timer == (retry{}) {
		f.retryPending = false
		f.Release(ctx)
		return false
	}
	if erasedAt == 0 && len(f.deferred) == 0 {
		return true
	}
	if erasedAt != f.erasedAt {
		f.erasedAt = erasedAt
		f.confirmed = nil
	}

	topic := subscriptions.TopicID(ctx.Header(grains.TopicHeader))
	if topic == "" || ctx.Sender() != nil || slices.Contains(f.confirmed, topic) {
		return true
	}
	if len(f.deferred) > 0 { // publications stay in order
		f.setAside(ctx)
		return false
	}

	ended, err := hasEnded(ctx, client, topic)
	if err != nil {
		f.setAside(ctx)
		return false
	}
	if !ended { // the opposite isn't remembered, because any node may subscribe the grain again
		f.confirmed = append(f.confirmed, topic)
	}
	return !ended
}

// setAside sets the publication of ctx aside until the next retry.
func (f *Filter) setAside(ctx actor.Context) {
	f.deferred = append(f.deferred, ctx.Envelope())
	if len(f.deferred) > maxDeferred {
		background.Sleep(ctx, retryDelay)
		f.Release(ctx)
		return
	}
	if !f.retryPending {
		f.retryPending = true
		ctx.System().Internal(hooks.Key{}).SendTick(ctx, retryDelay, &grains.Tick{Timer: retry{}})
	}
}

// Release returns the publications that were set aside to the front of the mailbox.
func (f *Filter) Release(ctx actor.Context) {
	if len(f.deferred) > 0 {
		actor.Internal(hooks.Key{}).HandleNext(ctx, f.deferred)
		f.deferred = nil
	}
}

// hasEnded reports whether the subscription of client's grain to topic has ended. It gives the store the time of one attempt.
func hasEnded(ctx context.Context, client *storeclient.Client, topic subscriptions.TopicID) (bool, error) {
	reading, cancel := context.WithTimeout(ctx, storeclient.AttemptTimeout)
	defer cancel()

	var status subscriptions.Status
	err := client.Read(reading, func(ctx context.Context) (err error) {
		status, err = subscriptions.StatusIn(ctx, client.Store, topic, client.ID())
		return err
	})
	return status == subscriptions.Ended, err
}
