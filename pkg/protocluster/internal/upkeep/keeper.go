package upkeep

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

const (
	// Beat is the interval between renewals.
	Beat = 5 * time.Second
	// beatTimeout is the timeout for one renewal.
	beatTimeout = 5 * time.Second
	// After a failure, a Keeper backs off from firstBeat up to lastBeat.
	firstBeat = 250 * time.Millisecond
	lastBeat  = Beat
)

// A Keeper calls a function periodically on its own goroutine until it is stopped.
type Keeper struct {
	cancel context.CancelFunc
	done   chan struct{} // closed when the goroutine exits
}

// Keep calls f every [Beat], retrying sooner after a failure, and reports the results to
// out. The context passed to f has the values of ctx but is not canceled with it.
func Keep(ctx context.Context, out *Outage, f func(ctx context.Context) error) *Keeper {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	k := &Keeper{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(k.done)
		for failures, next := 0, Beat; background.Sleep(ctx, next); {
			switch err := once(ctx, f); {
			case err == nil:
				out.Works()
				failures, next = 0, Beat
			case ctx.Err() == nil:
				out.Fails(err)
				failures++
				next = pause(failures, firstBeat, lastBeat)
			}
		}
	}()
	return k
}

func once(ctx context.Context, f func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, beatTimeout)
	defer cancel()
	return f(ctx)
}

// Stop stops the Keeper and waits for any call of f to return. It does nothing if k is
// nil.
func (k *Keeper) Stop() {
	if k != nil {
		k.cancel()
		<-k.done
	}
}
