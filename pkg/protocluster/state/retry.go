package state

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const (
	// storeTimeout limits a store call, including retries. It is shorter than the handoff
	// timeout, and a second shorter than the default request timeout so that the caller
	// learns the cause. The caller's own deadline doesn't apply: one caller with a short
	// deadline would otherwise stop the activation for everyone.
	storeTimeout = 4 * time.Second
	// attemptTimeout limits a single attempt, in case its response is lost.
	attemptTimeout = 2 * time.Second

	minBackoff, maxBackoff = 10 * time.Millisecond, 250 * time.Millisecond
)

// A backend is the store of one kind. All activations of the kind share it.
type backend struct {
	store   Store
	effects effects

	warned, storeChecked logs.Throttle
	woken                wakeUps
}

// A storeClient calls the store for one activation, with retries, and logs its problems.
type storeClient struct {
	*backend

	// These are set when the actor starts. A query has only the identity, and neither retries nor logs.
	place
	queues *admission.Store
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
	err := retry(context.WithoutCancel(ctx), q, func(ctx context.Context) error {
		err := observe(sc.node, f(ctx))
		if err != nil && !errors.Is(err, ErrStale) && !errors.Is(err, ErrDuplicate) {
			sc.warnOnce("state: store call failed; requests that need the store are delayed or failing", "error", err)
		}
		return err
	})
	return wire.StoreError(err)
}

// observe records the result of a store call for monitoring, and returns it.
func observe(node *cluster.Cluster, err error) error {
	switch {
	case errors.Is(err, context.Canceled): // the store is not at fault
	case errors.Is(err, ErrStale), errors.Is(err, ErrRefused): // the store responded
		inspect.Of(node).Store.Observe(nil)
	default:
		inspect.Of(node).Store.Observe(err)
	}
	return err
}

// warnOnce logs a warning, unless the kind has logged one within the last warnEvery.
func (sc *storeClient) warnOnce(text string, args ...any) {
	if sc.node != nil && sc.warned.Allow(warnEvery) {
		sc.node.System().Logger().Warn(text, append(args, "kind", sc.id.Kind)...)
	}
}

// warnEvery is the minimum interval between two warnings about the same problem.
const warnEvery = 10 * time.Second

// retry calls f until it succeeds, fails permanently, or storeTimeout has passed. If any
// attempt may have taken effect, the error does not match actor.ErrNotDelivered.
func retry(ctx context.Context, q *admission.Calls, f func(ctx context.Context) error) error {
	deadline := time.Now().Add(storeTimeout) // a context would cost every save a second timer
	var unknown error                        // from an attempt whose outcome is unknown
	for failures := 1; ; failures++ {
		err := attempt(ctx, q, time.Until(deadline), f)
		switch {
		case err == nil:
			return nil
		case !errors.Is(err, actor.ErrNotDelivered):
			unknown = err
		}
		final := errors.Is(err, ErrStale) || errors.Is(err, ErrRefused)
		delay := min(backoff.Half(backoff.Delay(failures, minBackoff, maxBackoff)), time.Until(deadline))
		if !final && background.Sleep(ctx, delay) && time.Until(deadline) > 0 {
			continue
		}
		if unknown != nil && !errors.Is(unknown, err) {
			return fmt.Errorf("%w; last attempt: %v", unknown, err) //nolint:errorlint // wrapping err would claim that nothing changed
		}
		return err
	}
}

// once makes a single attempt, converting a panic into an error.
func once(ctx context.Context, timeout time.Duration, f func(ctx context.Context) error) (err error) {
	if killed, _ := ctx.Value(grains.Killed{}).(*atomic.Bool); killed != nil && killed.Load() {
		return fmt.Errorf("%w: the node was killed", ErrRefused)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer func() {
		if v := recover(); v != nil { // the fault is not the handler's, and the outcome is unknown
			err = fmt.Errorf("the store panicked: %v", v)
		}
	}()
	return f(ctx)
}
