// Package storeclient is how the other parts of package state call a store: with timeouts, retries and monitoring.
//
// A [Backend] is the store of one kind, with a record of its health. A [Client] uses it on behalf of one
// identity. It retries each call for [Timeout], and counts the calls in progress, so that package admission can reject
// requests while the store is overloaded. Background work that repeats anyway makes single attempts with [Once].
// The saves that cannot be rejected wait for a permit instead (permit.go), and are retried until the store answers (unbounded.go).
//
// Invariant: an error matches actor.ErrNotDelivered only if no attempt can have changed anything.
package storeclient

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

const (
	// Timeout limits a store call, including retries. It is shorter than the handoff
	// timeout, and a second shorter than the default request timeout so that the caller
	// learns the cause. The caller's own deadline doesn't apply: one caller with a short
	// deadline would otherwise stop the activation for everyone.
	Timeout = 4 * time.Second
	// AttemptTimeout limits a single attempt, in case its response is lost.
	AttemptTimeout = admission.AttemptTimeout

	minBackoff, maxBackoff = 10 * time.Millisecond, 250 * time.Millisecond

	// An attempt may have to wait for others if it finds longQueue of them, or fewer that are already delayed.
	longQueue = 64
	// It is taken to be waiting if the member's own calls delay it by longQueueDelay, or if an earlier one took slowCall.
	// The latter reveals the calls of other members.
	longQueueDelay, slowCall = 250 * time.Millisecond, AttemptTimeout / 2
)

// Retry calls f until it succeeds, fails permanently, or Timeout has passed. If any
// attempt may have taken effect, the error does not match actor.ErrNotDelivered.
func Retry(ctx context.Context, q *admission.Calls, f func(ctx context.Context) error) error {
	return retry(ctx, q, AttemptTimeout, f)
}

// retry is like Retry, with the given timeout for each attempt.
func retry(ctx context.Context, q *admission.Calls, perAttempt time.Duration, f func(ctx context.Context) error) error {
	deadline := time.Now().Add(Timeout) // a context would cost every save a second timer
	var unknownOutcome error            // from an attempt whose outcome is unknown
	for failures := 1; ; failures++ {
		began := time.Now()
		err := attempt(ctx, q, attemptTimeouts{perAttempt: perAttempt, remaining: time.Until(deadline)}, f)
		switch {
		case err == nil:
			return nil
		case !errors.Is(err, actor.ErrNotDelivered):
			unknownOutcome = err
		}
		permanent := errors.Is(err, driver.ErrStale) || errors.Is(err, wire.ErrRefused)
		delay := min(backoff.Half(backoff.Delay(failures, minBackoff, maxBackoff)), time.Until(deadline))
		var timeForAttempt time.Duration // an attempt that is cut short would hide a quick, definite failure behind an unknown outcome
		if unknownOutcome == nil {
			timeForAttempt = min(2*time.Since(began), maxBackoff)
		}
		if !permanent {
			slept := background.Sleep(ctx, delay)
			if slept && time.Until(deadline) > timeForAttempt {
				continue
			}
		}

		if unknownOutcome != nil && !errors.Is(unknownOutcome, err) {
			return fmt.Errorf("%w; last attempt: %v", unknownOutcome, err) //nolint:errorlint // err would claim that nothing changed
		}
		return err
	}
}

// attemptTimeouts are the timeouts of an attempt.
type attemptTimeouts struct {
	perAttempt time.Duration // applies unless the attempt is waiting behind slow calls
	remaining  time.Duration // the time that remains for all attempts
}

// attempt calls f once, and counts it in the queue q.
func attempt(ctx context.Context, q *admission.Calls, l attemptTimeouts, f func(ctx context.Context) error) error {
	began := time.Now()
	queuePosition := q.Enter(began)
	defer q.Leave()
	timeout := min(l.remaining, l.perAttempt)
	mayWait := queuePosition > longQueue || queuePosition > 1 && q.Delayed()
	if mayWait && l.remaining > timeout {
		// If other calls are succeeding slowly, the response is not lost, and a retry would only move
		// this call to the end of the queue, and make the store do its work twice.
		var cancel context.CancelCauseFunc
		ctx, cancel = context.WithCancelCause(ctx)
		defer cancel(nil)
		defer time.AfterFunc(timeout, func() {
			if waiting := q.Exceeds(longQueueDelay) || q.ServesSlowly(began, slowCall); !waiting {
				cancel(context.DeadlineExceeded)
			}
		}).Stop()
		timeout = l.remaining
	}

	err := Once(ctx, timeout, f)
	if now := time.Now(); err == nil || now.Sub(began) < slowCall { // a quick failure is no sign of overload
		const calls = 1
		q.Served(now, calls, queuePosition, now.Sub(began))
	} else {
		q.TimedOut(now, queuePosition, now.Sub(began))
	}
	return err
}

// Once makes a single attempt, converting a panic into an error. It makes none until the member knows which clock is right.
func Once(ctx context.Context, timeout time.Duration, f func(ctx context.Context) error) (err error) {
	if killed, _ := ctx.Value(grains.Killed{}).(*atomic.Bool); killed != nil && killed.Load() {
		return fmt.Errorf("%w: the node was killed", wire.ErrRefused)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer func() {
		if v := recover(); v != nil { // the fault is not the handler's, and the outcome is unknown
			logs.Panic(Logger(ctx), "state: a store call panicked", v)
			err = fmt.Errorf("the store panicked: %v", v)
		}
	}()
	if err := checkAdmitted(ctx); err != nil {
		return err
	}
	return f(ctx)
}

// checkAdmitted returns an error unless the member whose actor or background work ctx belongs to may call its stores.
func checkAdmitted(ctx context.Context) error {
	node := cluster.FromContext(ctx)
	if node == nil {
		node, _ = ctx.Value(grains.Node{}).(*cluster.Cluster)
	}
	if node == nil {
		return nil
	}
	if admit := inspect.Of(node).AdmitStoreCall.Load(); admit != nil {
		return (*admit)(ctx)
	}
	return nil
}

// Logger returns the logger of the node whose actor or background work ctx belongs to, or nil if there is none.
func Logger(ctx context.Context) *slog.Logger {
	if handler, ok := actor.FromContext(ctx); ok {
		return handler.System().Logger()
	}
	log, _ := ctx.Value(grains.Logger{}).(*slog.Logger)
	return log
}

// Observe records the result of a store call for monitoring, and returns it.
func Observe(node *cluster.Cluster, err error) error {
	switch {
	case errors.Is(err, context.Canceled): // the store is not at fault
	case storeResponded(err):
		inspect.Of(node).Store.Observe(nil)
	default:
		inspect.Of(node).Store.Observe(err)
	}
	return err
}
