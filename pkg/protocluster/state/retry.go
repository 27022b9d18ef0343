package state

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
)

const (
	// storeTimeout is how long an activation waits for its store. It is less than what a
	// hand-over waits for an activation, and a second less than a request lasts that says
	// nothing else, so that who asked is told the cause. The sender's own deadline does not cut
	// it short: an impatient sender would end the activation for all others.
	storeTimeout = 4 * time.Second
	// attemptTimeout is how long it waits before it asks again: the answer may be lost.
	attemptTimeout = 2 * time.Second

	minBackoff, maxBackoff = 10 * time.Millisecond, 250 * time.Millisecond
)

// callStore calls f again while that may help, for the handler that has ctx: it keeps no
// worker from other actors.
func (g *activation) callStore(ctx context.Context, f func(ctx context.Context) error) error {
	lasting := context.WithoutCancel(ctx)
	var err error
	done := g.node.System().NewFuture(0)
	go func() {
		defer done.Complete(true)
		err = retry(lasting, func(ctx context.Context) error {
			err := f(ctx)
			g.warn(err)
			return err
		})
	}()
	_, _ = done.Wait(lasting)
	return err
}

// rateLimiter says when the log may hear again that something is wrong: every ten seconds. It
// is shared by all that would say the same.
type rateLimiter struct{ last atomic.Int64 }

const warnEvery = 10 * time.Second

func (r *rateLimiter) now() bool {
	before, now := r.last.Load(), time.Now().UnixNano()
	return now-before >= int64(warnEvery) && r.last.CompareAndSwap(before, now)
}

// warn tells whoever runs the member what each caller may be told, or waits for.
func (g *activation) warn(err error) {
	if err == nil || errors.Is(err, ErrStale) {
		return
	}
	g.warnOnce("state: the store fails, and whoever needs it waits or is told", "error", err)
}

func (g *activation) warnOnce(text string, args ...any) {
	if g.warned.now() {
		g.node.System().Logger().Warn(text, append(args, "kind", g.id.Kind)...)
	}
}

// retry calls f until it succeeds, fails for good, or patience ends. If what f was to
// do may have been done, the error is no actor.ErrNotDelivered.
func retry(ctx context.Context, f func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	var doubt error // of an earlier call, whose outcome is not known
	for failures := 1; ; failures++ {
		err := once(ctx, attemptTimeout, f)
		switch {
		case err == nil:
			return nil
		case !errors.Is(err, actor.ErrNotDelivered):
			doubt = err
		}
		final := errors.Is(err, ErrStale) || errors.Is(err, ErrRefused)
		if !final && background.Sleep(ctx, backoff.Half(backoff.Delay(failures, minBackoff, maxBackoff))) {
			continue
		}
		if doubt != nil && !errors.Is(doubt, err) {
			return fmt.Errorf("%w; asked again: %v", doubt, err) //nolint:errorlint // it would say that nothing was done
		}
		return err
	}
}

func once(ctx context.Context, within time.Duration, f func(ctx context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	defer func() {
		if v := recover(); v != nil { // on this goroutine it would end the process
			err = fmt.Errorf("the store panicked: %v", v)
		}
	}()
	return f(ctx)
}
