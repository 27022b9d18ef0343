package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const (
	defaultMaxQueuedBytes = 64 << 20

	// A node retries up to retryBurst overloaded requests at once, and after that one per
	// retryInterval.
	retryBurst    = 100
	retryInterval = 100 * time.Millisecond
)

// WithMaxQueuedBytes limits the estimated size of the one-way messages that are waiting
// for one activation. Further messages are rejected with [actor.ErrOverloaded]. Zero, the
// default, means 64 MiB. Use [math.MaxInt] for no limit.
func WithMaxQueuedBytes(n int) KindOption { return func(k *Kind) { k.MaxQueuedBytes = n } }

// WithoutLoadShedding makes the kind queue every request, even one that is unlikely to be
// answered before its deadline. By default, such a request fails early with
// [actor.ErrOverloaded].
func WithoutLoadShedding() KindOption { return func(k *Kind) { k.NoLoadShedding = true } }

// shedding returns the option that protects the mailboxes of k's activations. Membership,
// leases and lookups do not pass through those mailboxes, so they are never shed.
func (n *node) shedding(k Kind) actor.PropsOption {
	measured := inspect.Of(n.cluster)
	return actor.WithValue(nil, &grains.Shedding{
		Deadlines: !k.NoLoadShedding,
		MaxBytes:  cmp.Or(k.MaxQueuedBytes, defaultMaxQueuedBytes),
		Size:      func(message any) int { return wire.SizeOf(n.remote.Types(), message) },
		Waiting:   func(wait time.Duration) { measured.QueueWait.Observe(int64(wait)) },
		Shed:      func() { measured.Shed.Add(1) },
	})
}

// hottest returns up to limit activations that have queued messages, longest queue first.
func (t *activations) hottest(_ context.Context, limit int) (hot []inspect.Heat) {
	for _, a := range t.filter(func(a *activation) bool { return a.started.IsOpen() && !a.kind.private.Load() }) {
		if queued := t.node.system.Queued(a.pid); queued > 0 {
			hot = append(hot, inspect.Heat{Kind: a.id.Kind, Identity: a.id.Identity, Queued: queued})
		}
	}
	slices.SortFunc(hot, func(a, b inspect.Heat) int { return cmp.Compare(b.Queued, a.Queued) })
	return hot[:min(len(hot), max(limit, 0))]
}

// retryBudget is a token bucket that keeps retries from adding to an overload. The zero
// value is a full bucket.
type retryBudget struct {
	mu   sync.Mutex
	full time.Time // when the bucket will be full again
}

// take spends a token, and reports whether there was one.
func (b *retryBudget) take() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	debt := max(time.Until(b.full), 0) + retryInterval
	if debt > retryBurst*retryInterval {
		return false
	}
	b.full = time.Now().Add(debt)
	return true
}

// overloaded reports whether err is an overload rejection that should end the call. A request
// is retried only within the budget, and only in the first half of its time, since a later
// attempt would lose to fresh requests. A one-way message keeps being retried, which slows
// its sender down.
func (d *delivery) overloaded(ctx context.Context, err error) bool {
	rejected, ok := errors.AsType[*actor.RejectedError](err)
	if !ok || d.call.OneWay || !errors.Is(err, actor.ErrOverloaded) {
		return false
	}
	end, _, _ := timers.End(ctx, d.until)
	return time.Until(end)-rejected.RetryAfter < end.Sub(d.failed.began)/2 || !d.retries.take()
}
