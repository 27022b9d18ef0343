package reminder

import (
	"context"
	"errors"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file sends one due reminder to its identity, and records the result. After a success the reminder advances to its next
// occurrence, and after a failure it gets a later Wake, the time of its next attempt. The scheduler's next poll stores either
// result.

// send starts one delivery attempt. The request is idempotent because the receiver
// recognizes duplicates by their ID.
func (s *scheduler) send(ctx actor.Context, r driver.Reminder) {
	k := keyOf(r)
	s.pending[k] = true
	s.inFlight++
	s.inFlightTo[r.ID] = append(s.inFlightTo[r.ID], sentReminder{r, s.now()})
	s.recentlySent[k] = ctx.System().Scheduler().SendOnce(recentFor, ctx.Self(), noLongerRecent{k})

	m := &statepb.Reminder{Name: r.Name, Id: OccurrenceID(r), DueMs: r.At.UnixMilli(), EveryMs: r.Every.Milliseconds(), Each: r.Each}
	node := cluster.FromContext(ctx)
	done := ctx.System().NewFuture(0)
	lag := s.now().Sub(r.At)
	wasWaiting := s.failures[k].wasWaiting
	if wasWaiting {
		lag = s.now().Sub(r.Wake)
	}

	s.tasks.Go("deliver a reminder", func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
		defer cancel()
		if wasWaiting { // for a pause or an earlier call; if that still holds, don't activate the grain
			if until := postponeIfWaiting(ctx, s.store, r, s.now()); !until.IsZero() {
				done.Complete(taskResult{err: ErrWaiting, postponedUntil: until})
				return
			}
		}
		_, err := cluster.Request[any](ctx, node, r.ID, m, cluster.Idempotent())
		done.Complete(taskResult{err: err})
	})

	ctx.ReenterAfter(done, func(v any, _ error) {
		o := v.(taskResult)
		if !errors.Is(o.err, ErrWaiting) { // waiting for a pause or an earlier call is not being late
			inspect.Of(node).ReminderLag.Observe(r.ID.Kind, lag)
		}
		switch {
		case !o.postponedUntil.IsZero():
			s.failures[k] = failure{wasWaiting: true, retryAt: o.postponedUntil}
			delete(s.pending, k)
		case o.err != nil:
			s.recordFailure(ctx, r, o.err)
		default:
			s.recordSuccess(ctx, r)
		}
		s.finishInFlight(ctx, k)
	})
}

// finishInFlight stops counting a reminder as in flight, and lets the next one to its identity start.
func (s *scheduler) finishInFlight(ctx actor.Context, k reminderKey) {
	s.inFlight--
	s.unthrottle(ctx, k)
	s.inFlightTo[k.id] = slices.DeleteFunc(s.inFlightTo[k.id], func(sent sentReminder) bool { return keyOf(sent.Reminder) == k })
	if len(s.inFlightTo[k.id]) == 0 {
		delete(s.inFlightTo, k.id)
	}
	if waiting := s.waitingForIdentity[k.id]; len(waiting) > 0 {
		// Go through the queue, so that a scheduler that is moving to another member starts nothing new.
		s.queue = slices.Insert(s.queue, 0, waiting[0])
		s.waitingForIdentity[k.id] = waiting[1:]
		s.skipped--
		s.sendDueAfter(ctx, 0)
	}
}

// recordSuccess records that an occurrence of r is done.
func (s *scheduler) recordSuccess(ctx actor.Context, r driver.Reminder) {
	delete(s.failures, keyOf(r))
	now := s.now()
	r = Next(r, now)
	dueAgain := !r.At.IsZero() && !r.Wake.After(now)
	if dueAgain && !s.needsEarlyPoll {
		s.needsEarlyPoll = true
		s.pollSoon(ctx)
	}
	s.unsavedResults = append(s.unsavedResults, r)
}

// recordFailure schedules another attempt after one that failed with err.
func (s *scheduler) recordFailure(ctx actor.Context, r driver.Reminder, err error) {
	k := keyOf(r)
	f := s.failures[k]
	f.retryAt = s.now()
	f.outdated = errors.Is(err, ErrOutdated)
	f.wasWaiting = errors.Is(err, ErrWaiting)
	switch {
	case errors.Is(err, ErrWaiting):
		delay := min(max(s.now().Sub(r.At), minRetryDelay), MaxRetryDelay) // it grows with the wait so far
		f.retryAt = f.retryAt.Add(backoff.Half(delay))
	case errors.Is(err, context.DeadlineExceeded) && errors.Is(err, actor.ErrUnknownOutcome):
		// The handler is probably still running. Retry without backoff, so that an attempt is
		// waiting for the result when it finishes.
		f.timeouts++
		const timeoutsPerMinute = int(MaxRetryDelay / deliveryTimeout)
		if f.timeouts%timeoutsPerMinute == 0 {
			ctx.System().Logger().Warn("state: reminder has not finished after a minute or more",
				"identity", r.ID.String(), "name", Label(r.Name))
		}
	default:
		f.errors++
		f.retryAt = f.retryAt.Add(backoff.Delay(f.errors, minRetryDelay, MaxRetryDelay))
		if !f.outdated {
			ctx.System().Logger().Warn("state: reminder failed and will be retried",
				"identity", r.ID.String(), "name", Label(r.Name), "error", err)
		}
	}

	s.failures[k] = f
	if f.outdated { // r is stale, and writing it back could rewind the stored reminder
		delete(s.pending, k)
		return
	}
	r.Wake = f.retryAt
	s.unsavedResults = append(s.unsavedResults, r)
}
