package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
)

// This file decides how long a call waits between its attempts, and when an overload ends it.

// givesUpOnOverload reports whether err is an overload rejection that should end the call. A request
// is retried only within the budget, and only in the first half of its time, since a later
// attempt would lose to fresh requests. A one-way message keeps being retried, which slows
// its sender down.
//
// If it allows a retry after such a rejection, it takes that retry from the node's budget, so call it once per attempt.
func (d *delivery) givesUpOnOverload(ctx context.Context, err error) bool {
	rejected, ok := errors.AsType[*actor.RejectedError](err)
	if !ok || d.call.OneWay || !errors.Is(err, actor.ErrOverloaded) {
		return false
	}
	end, _, _ := timers.EffectiveDeadline(ctx, d.until)
	leftAtRetry := time.Until(end) - rejected.RetryAfter
	total := end.Sub(d.failed.began)
	isTooLate := leftAtRetry < total/2
	return isTooLate || !d.node.retries.Take(retryBurst, retryInterval)
}

// waitBeforeRetry waits until a retry after err is worthwhile, or returns an error if there should
// be none. If no member hosts the kind, it waits for one, unless this node is leaving and
// no host is joining. Otherwise it backs off, but retries early when the view changes,
// since the identity may have moved.
func (d *delivery) waitBeforeRetry(ctx context.Context, err error) error {
	if d.position != nil && errors.Is(err, actor.ErrMailboxFull) {
		return d.node.lines.pause(ctx, d)
	}
	hosted := func(v *View) bool { return len(v.Hosts(d.id.Kind)) > 0 }
	joins := func(m Member) bool { return m.Status == Joining && m.Hosts(d.id.Kind) }
	_, foundNoHost := errors.AsType[*NoHostError](err)
	mustAwaitHost := foundNoHost && !hosted(d.node.cluster.View())
	if !mustAwaitHost {
		_, changed := d.node.cluster.view.Load()
		return backOff(ctx, d.until, d.failed.Tries, maxBackoff, err, changed)
	}
	ctx, cancel := timers.Bound(ctx, d.until)
	defer cancel()
	for view := range d.node.cluster.Views(ctx) {
		switch {
		case hosted(view):
			return nil
		case d.node.roster.Self().Status == roster.Leaving && !slices.ContainsFunc(view.Members, joins):
			return err // members leaving together would otherwise wait for each other
		}
	}
	return ctx.Err()
}

// backOff backs off before the next attempt, given the number of attempts so far and the last error. Unless that error asks for more, it
// waits at most limit. Closing sooner cuts the wait short. It returns an error if ctx is done or the deadline passes. A zero deadline
// means none.
func backOff(ctx context.Context, until time.Time, tries int, limit time.Duration, err error, sooner <-chan struct{}) error {
	pause := backoff.Half(backoff.Delay(tries, minBackoff, limit))
	if busy, ok := errors.AsType[*actor.RejectedError](err); ok && busy.RetryAfter > 0 {
		pause, sooner = max(pause, busy.RetryAfter), nil
	}
	ctx, cancel := timers.Bound(ctx, until)
	defer cancel()
	select {
	case <-time.After(pause):
	case <-sooner:
	case <-ctx.Done():
	}
	return ctx.Err()
}
