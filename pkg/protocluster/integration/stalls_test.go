//go:build integration

package integration_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// stalls measures how long the test process was starved of CPU, so that deadlines can
// exclude that time.
type stalls struct {
	mu    sync.Mutex
	total time.Duration
}

const beat = 5 * time.Millisecond

// watchStalls measures stalls until the test ends.
func watchStalls(t testing.TB) *stalls {
	t.Helper()
	s := new(stalls)
	ctx, cancel := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		watching.Wait()
	})
	watching.Go(func() {
		for before := time.Now(); background.Sleep(ctx, beat); {
			now := time.Now()
			if late := now.Sub(before) - beat; late > beat {
				s.mu.Lock()
				s.total += late
				s.mu.Unlock()
			}
			before = now
		}
	})
	return s
}

func (s *stalls) sum() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.total
}

// within returns a context that is canceled after d, not counting stalls, and a function
// that returns the elapsed time on the same basis.
func (s *stalls) within(ctx context.Context, d time.Duration) (_ context.Context, took func() time.Duration, cancel func()) {
	begin, before := time.Now(), s.sum()
	took = func() time.Duration { return time.Since(begin) - (s.sum() - before) }
	ctx, stop := context.WithCancel(ctx)
	go func() {
		for left := d; left > 0 && background.Sleep(ctx, left); {
			left = d - took()
		}
		stop()
	}()
	return ctx, took, stop
}

// calibrate returns the number of spin iterations per millisecond on an idle CPU.
func calibrate() int64 {
	const rounds = 1 << 20
	best := time.Hour
	for range 10 {
		begin := time.Now()
		sink = spin(rounds)
		best = min(best, time.Since(begin))
	}
	return rounds * int64(time.Millisecond) / int64(best)
}

var sink int64 // keeps the compiler from eliminating the call to spin
