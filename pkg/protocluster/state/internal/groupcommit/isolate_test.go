package groupcommit_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
)

type timedCall = groupcommit.Call[int, time.Duration, int]

// isolating returns a Group whose batches take 5 ms and the sum of their inputs.
func isolating() *groupcommit.Group[int, time.Duration, int] {
	return &groupcommit.Group[int, time.Duration, int]{MaxBatch: 500, Parallel: 2, MinOverlapDelay: 20 * time.Millisecond, Timeout: 5 * time.Second,
		IsolatesSlowKeys: true,
		Run: func(ctx context.Context, batch []*timedCall) error {
			took := 5 * time.Millisecond
			for _, c := range batch {
				took += c.In
			}
			background.Sleep(ctx, took)
			return ctx.Err()
		}}
}

// persist repeats a call, with two seconds for each attempt, until it succeeds or ctx is done. It returns how long that took.
func persist(ctx context.Context, g *groupcommit.Group[int, time.Duration, int], key int, in time.Duration) time.Duration {
	began := time.Now()
	for ctx.Err() == nil {
		attempt, cancel := context.WithTimeout(ctx, 2*time.Second)
		_, err := g.Do(attempt, key, in)
		cancel()
		if err == nil {
			break
		}
	}
	return time.Since(began)
}

func TestGroup_SlowCallsHoldUpNoOthers(t *testing.T) {
	for _, row := range []struct {
		slowKeys int
		each     time.Duration
		settled  time.Duration // by then, the slow keys have been found
	}{{1, time.Hour, 10 * time.Second}, {2, time.Hour, 15 * time.Second}, {2, 3 * time.Second, 15 * time.Second}, {8, time.Hour, 35 * time.Second}} {
		t.Run(fmt.Sprint(row.slowKeys, " of ", row.each), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := isolating()
				defer g.Close()
				ctx, cancel := context.WithTimeout(t.Context(), 80*time.Second)
				defer cancel()

				var callers sync.WaitGroup
				began := time.Now()
				for key := range row.slowKeys + 22 {
					callers.Go(func() {
						for background.Sleep(ctx, 900*time.Millisecond) {
							if key < row.slowKeys {
								persist(ctx, g, key, row.each)
								continue
							}
							settled := time.Since(began) > row.settled
							took := persist(ctx, g, key, 0)
							if assert.Less(t, took, row.settled, key); settled {
								assert.Less(t, took, 100*time.Millisecond, "key %d at %v", key, time.Since(began))
							}
						}
					})
				}
				callers.Wait()
			})
		})
	}
}

// Admission takes a queue that stands still for an overload, so new calls must not wait while the slow ones are told apart.
func TestGroup_OthersPassTheIsolatedKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := isolating()
		defer g.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 12*time.Second)
		defer cancel()

		var callers sync.WaitGroup
		for key := range 2 { // these make the slow calls share a batch
			callers.Go(func() { persist(ctx, g, 90+key, 10*time.Millisecond) })
			background.Sleep(ctx, time.Millisecond)
		}
		for key := range 10 {
			callers.Go(func() { persist(ctx, g, key, 3*time.Second) })
		}
		background.Sleep(ctx, time.Second)
		persist(ctx, g, 99, 0) // it overtakes them
		for key := 100; key < 200; key++ {
			background.Sleep(ctx, 60*time.Millisecond)
			assert.Less(t, persist(ctx, g, key, 0), 100*time.Millisecond, key)
		}
		callers.Wait()
	})
}

// Slow calls that succeed can occupy every regular batch, and must not pass for a slow store.
func TestGroup_SlowSuccessesHoldUpNoOthers(t *testing.T) {
	for _, each := range []time.Duration{time.Second, 1400 * time.Millisecond, 2 * time.Second} {
		for slowKeys := 3; slowKeys <= 5; slowKeys++ {
			t.Run(fmt.Sprint(slowKeys, " of ", each), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					g := isolating()
					defer g.Close()
					ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
					defer cancel()
					persist(ctx, g, 99, 0)
					_, err := g.Do(ctx, 0, each) // nothing else is in flight, so nothing overtakes it
					require.NoError(t, err)

					var callers sync.WaitGroup
					for key := range slowKeys {
						callers.Go(func() {
							for background.Sleep(ctx, 10*time.Millisecond) {
								_, _ = g.Do(ctx, key, each)
							}
						})
						background.Sleep(ctx, 130*time.Millisecond)
					}

					settled := time.Now().Add(30 * time.Second)
					var delayed atomic.Int64
					for key := 100; background.Sleep(ctx, 50*time.Millisecond); key++ {
						callers.Go(func() {
							if took := persist(ctx, g, key, 0); took > 100*time.Millisecond && time.Now().After(settled) {
								delayed.Add(1)
							}
						})
					}
					callers.Wait()
					assert.Zero(t, delayed.Load())
				})
			})
		}
	}
}

func TestGroup_LargeCallLeavesTheHedgedBatchFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := isolating()
		g.Size = func(d time.Duration) int { return int(d) }
		defer g.Close()

		for key := range 3 {
			go func() { _, _ = g.Do(t.Context(), key, 3*time.Second) }()
		}
		background.Sleep(t.Context(), 100*time.Millisecond)
		assert.Less(t, persist(t.Context(), g, 9, 0), time.Second)
	})
}

func TestGroup_SlowCallMayFinish(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := isolating()
		defer g.Close()
		var callers sync.WaitGroup
		for key := range 3 {
			callers.Go(func() {
				_, err := g.Do(t.Context(), key, 2*time.Second)
				assert.NoError(t, err)
			})
		}
		for range 200 {
			background.Sleep(t.Context(), 100*time.Millisecond)
			persist(t.Context(), g, 9, 0)
		}
		callers.Wait()
	})
}

func TestGroup_InterruptsNothingOnASlowStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := isolating()
		defer g.Close()
		run := g.Run
		g.Run = func(ctx context.Context, batch []*timedCall) error {
			err := run(ctx, batch)
			assert.NoError(t, err)
			return err
		}

		var callers sync.WaitGroup
		for key := range 1000 {
			callers.Go(func() { _, _ = g.Do(t.Context(), key, 20*time.Millisecond) })
			background.Sleep(t.Context(), 4*time.Millisecond)
		}
		callers.Wait()
	})
}

func TestGroup_InterruptedCallHasAnUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := isolating()
		defer g.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		go persist(ctx, g, 1, time.Hour)
		time.AfterFunc(time.Second, func() { persist(ctx, g, 3, 0) })
		background.Sleep(ctx, 100*time.Millisecond)

		_, err := g.Do(ctx, 2, time.Hour) // it is interrupted, and then queued behind the first
		require.ErrorContains(t, err, "still queued")
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.NotErrorIs(t, err, actor.ErrNotDelivered)
	})
}
