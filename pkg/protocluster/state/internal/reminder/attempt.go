package reminder

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// send starts one delivery attempt. The request is idempotent because the receiver
// recognizes duplicates by their ID.
func (s *scheduler) send(ctx actor.Context, r driver.Reminder) {
	k := keyOf(r)
	s.unsettled[k] = true
	s.inFlight++
	s.perIdentity[r.ID] = append(s.perIdentity[r.ID], sentReminder{r, time.Now()})
	s.recent[k] = ctx.System().Scheduler().SendOnce(recentFor, ctx.Self(), noLongerRecent{k})
	m := &statepb.Reminder{Name: r.Name, Id: OccurrenceID(r), DueMs: r.At.UnixMilli(), EveryMs: r.Every.Milliseconds(), Each: r.Each}
	node := cluster.FromContext(ctx)
	done := ctx.System().NewFuture(0)
	lag := time.Since(r.At)
	waited := s.failed[k].waited
	if waited {
		lag = time.Since(r.Wake)
	}

	s.tasks.Go("deliver a reminder", func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
		defer cancel()
		if waited {
			if until := postponeIfWaiting(ctx, s.store, r); !until.IsZero() {
				done.Complete(outcome{err: ErrWaiting, postponed: until})
				return
			}
		}
		_, err := cluster.Request[any](ctx, node, r.ID, m, cluster.Idempotent())
		done.Complete(outcome{err: err})
	})

	ctx.ReenterAfter(done, func(v any, _ error) {
		o := v.(outcome)
		if !errors.Is(o.err, ErrWaiting) { // waiting for a pause or an earlier call is not being late
			inspect.Of(node).ReminderLag.Observe(r.ID.Kind, lag)
		}
		switch {
		case !o.postponed.IsZero():
			s.failed[k] = failure{waited: true, retryAt: o.postponed}
			delete(s.unsettled, k)
		case o.err != nil:
			s.retry(ctx, r, o.err)
		default:
			s.advance(ctx, r)
		}
		s.release(ctx, k)
	})
}

// release stops counting a reminder as in flight, and lets the next one to its identity start.
func (s *scheduler) release(ctx actor.Context, k key) {
	s.inFlight--
	s.unthrottle(ctx, k)
	s.perIdentity[k.id] = slices.DeleteFunc(s.perIdentity[k.id], func(sent sentReminder) bool { return keyOf(sent.Reminder) == k })
	if len(s.perIdentity[k.id]) == 0 {
		delete(s.perIdentity, k.id)
	}
	if waiting := s.waitingForIdentity[k.id]; len(waiting) > 0 {
		// Go through the queue, so that a scheduler that is moving to another member starts nothing new.
		s.queue = slices.Insert(s.queue, 0, waiting[0])
		s.waitingForIdentity[k.id] = waiting[1:]
		s.skipped--
		s.tickAfter(ctx, 0)
	}
}

// advance records that an occurrence of r is done.
func (s *scheduler) advance(ctx actor.Context, r driver.Reminder) {
	delete(s.failed, keyOf(r))
	now := time.Now()
	r = Next(r, now)
	if !r.At.IsZero() && !r.Wake.After(now) && !s.behind {
		s.behind = true
		s.pollSoon(ctx)
	}
	s.results = append(s.results, r)
}

// retry schedules another attempt after one that failed with err.
func (s *scheduler) retry(ctx actor.Context, r driver.Reminder, err error) {
	k := keyOf(r)
	f := s.failed[k]
	f.retryAt = time.Now()
	f.outdated = errors.Is(err, ErrOutdated)
	f.waited = errors.Is(err, ErrWaiting)
	switch {
	case errors.Is(err, ErrWaiting):
		f.retryAt = f.retryAt.Add(backoff.Half(min(max(time.Since(r.At), minRetryDelay), MaxRetryDelay)))
	case errors.Is(err, context.DeadlineExceeded) && errors.Is(err, actor.ErrUnknownOutcome):
		// The handler is probably still running. Retry without backoff, so that an attempt is
		// waiting for the result when it finishes.
		f.timeouts++
		if f.timeouts%int(MaxRetryDelay/deliveryTimeout) == 0 {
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

	s.failed[k] = f
	if f.outdated { // r is stale, and writing it back could rewind the stored reminder
		delete(s.unsettled, k)
		return
	}
	r.Wake = f.retryAt
	s.results = append(s.results, r)
}
