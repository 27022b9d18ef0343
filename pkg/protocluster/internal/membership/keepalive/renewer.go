package keepalive

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

const (
	// Interval is the interval between renewals.
	Interval = 5 * time.Second
	// renewTimeout is the timeout for one renewal.
	renewTimeout = 5 * time.Second
	// After a failure, a Renewer backs off from firstBackoff up to maxBackoff.
	firstBackoff = 250 * time.Millisecond
	maxBackoff   = Interval
)

// A Renewer calls a function periodically on its own goroutine until it is stopped.
type Renewer struct {
	cancel context.CancelFunc
	done   chan struct{} // closed when the goroutine exits
}

// Start calls f every [Interval], retrying sooner after a failure, and reports the results to
// out. The context passed to f has the values of ctx but is not canceled with it.
func Start(ctx context.Context, out *Outage, f func(ctx context.Context) error) *Renewer {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	k := &Renewer{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(k.done)
		for failures, next := 0, Interval; background.Sleep(ctx, next); {
			switch err := once(ctx, f); {
			case err == nil:
				out.Works()
				failures, next = 0, Interval
			case ctx.Err() == nil:
				out.Fails(err)
				failures++
				next = pause(failures, firstBackoff, maxBackoff)
			}
		}
	}()
	return k
}

func once(ctx context.Context, f func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, renewTimeout)
	defer cancel()
	return f(ctx)
}

// Stop stops the Renewer and waits for any call of f to return. It does nothing if k is
// nil.
func (k *Renewer) Stop() {
	if k != nil {
		k.cancel()
		<-k.done
	}
}
