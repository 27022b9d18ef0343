package state

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// A backend is the store of one kind. All activations of the kind share it.
type backend struct {
	store   Store
	effects effects
	work    WorkStore // nil unless the store can be used as one

	edition            Edition // zero if the kind names none; otherwise work is not nil
	continuesSchedules bool    // if so, the store is a ReminderFinder and has all effects

	warned, storeChecked, queueWarned logs.Throttle
	woken                             wakeUps
	pauses                            pauseCache
}

// prunes reports whether the records of empty identities are deleted if the kind is strict.
func (b *backend) prunes() bool {
	_, ok := b.store.(Pruner)
	return ok && b.edition != 0
}

// A storeClient calls the store for one activation, with retries, and logs its problems.
type storeClient struct {
	*backend

	// These are set when the actor starts. A query has only the identity, and neither retries nor logs.
	place
	queues *admission.Store
	types  *remote.Types // kept here because a node that is closed has no Remote, while its handlers may still run
	timing *timing
}

// call calls f, which reads, with retries on behalf of a handler.
func (sc *storeClient) call(ctx context.Context, f func(ctx context.Context) error) error {
	if sc.node == nil {
		return wire.StoreError(f(ctx))
	}
	if sc.timing != nil {
		defer sc.timing.read(time.Now())
	}
	return sc.callIn(ctx, &sc.queues.Reads, f)
}

// callIn is like call, but counts f as part of q. Another worker runs the other actors meanwhile.
func (sc *storeClient) callIn(ctx context.Context, q *admission.Calls, f func(ctx context.Context) error) error {
	defer sc.node.System().Internal(bridge.Key{}).Yield(ctx)()
	err := storecall.Retry(context.WithoutCancel(ctx), q, func(ctx context.Context) error {
		err := storecall.Observe(sc.node, f(ctx))
		if err != nil && !errors.Is(err, ErrStale) && !errors.Is(err, ErrDuplicate) {
			sc.warnOnce("state: store call failed; requests that need the store are delayed or failing", "error", err)
		}
		return err
	})
	return wire.StoreError(err)
}

// warnOnce logs a warning, unless the kind has logged one within the last warnEvery.
func (sc *storeClient) warnOnce(text string, args ...any) {
	if sc.node != nil && sc.warned.Allow(warnEvery) {
		sc.node.System().Logger().Warn(text, append(args, "kind", sc.id.Kind)...)
	}
}

// warnEvery is the minimum interval between two warnings about the same problem.
const warnEvery = 10 * time.Second
