package timers

import (
	"context"
	"sync"
	"time"
)

// A Pool waits with deadlines using pooled timers, which avoids the four allocations of a
// context with a deadline. The zero value is ready to use. It is safe for concurrent use.
type Pool struct{ idle sync.Pool } // stopped *time.Timer values

// Wait waits until done is ready. It returns an error if ctx is done or the given time
// passes first. A zero time means no limit.
func (a *Pool) Wait(ctx context.Context, done <-chan struct{}, until time.Time) error {
	if !until.IsZero() {
		return a.wait(ctx, done, until)
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (a *Pool) wait(ctx context.Context, done <-chan struct{}, until time.Time) error {
	t := a.startTimer(time.Until(until))
	defer a.put(t)
	select {
	case <-done:
		return nil
	case <-t.C:
		return context.DeadlineExceeded
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (a *Pool) startTimer(delay time.Duration) *time.Timer {
	t, ok := a.idle.Get().(*time.Timer)
	if !ok {
		return time.NewTimer(delay)
	}
	t.Reset(delay)
	return t
}

// put returns t to the pool. Since Go 1.23, a stopped timer's channel is empty.
func (a *Pool) put(t *time.Timer) {
	t.Stop()
	a.idle.Put(t)
}

// EffectiveDeadline combines the deadline of ctx with until, where zero means no deadline. deadline is the earlier of the two. timerAt is
// when the caller needs a timer of its own: until, or zero if ctx already enforces it. err is not nil if ctx is already done or until
// has passed.
func EffectiveDeadline(ctx context.Context, until time.Time) (deadline, timerAt time.Time, err error) {
	if ctxDeadline, ok := ctx.Deadline(); ok && (until.IsZero() || !ctxDeadline.After(until)) {
		return ctxDeadline, time.Time{}, ctx.Err()
	}
	if err = ctx.Err(); err == nil && !until.IsZero() && time.Until(until) <= 0 {
		err = context.DeadlineExceeded
	}
	return until, until, err
}

// FallbackDeadline returns until, or zero if ctx has any deadline.
func FallbackDeadline(ctx context.Context, until time.Time) time.Time {
	if _, bounded := ctx.Deadline(); bounded {
		return time.Time{}
	}
	return until
}

// Bound returns a context that also expires at until, unless until is zero. It is for
// operations that cost much more than creating a context.
func Bound(ctx context.Context, until time.Time) (context.Context, context.CancelFunc) {
	if until.IsZero() {
		return ctx, func() {}
	}
	return context.WithDeadline(ctx, until)
}
