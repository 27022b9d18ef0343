package groupcommit_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
)

var errBad = errors.New("batch contains a negative input")

// slow is a Group that doubles each input, takes one second per batch, and records its
// batches.
type slow struct {
	groupcommit.Group[int, int, int]

	mu      sync.Mutex
	batches [][]int
}

func newSlow() *slow {
	s := &slow{}
	s.MaxBatch, s.Parallel, s.Timeout = 3, 1, time.Minute
	s.ShouldBisect = func(err error) bool { return errors.Is(err, errBad) }
	s.Run = func(ctx context.Context, batch []*groupcommit.Call[int, int, int]) error {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
		var all []int
		bad := false
		for _, c := range batch {
			all = append(all, c.In)
			c.Out = 2 * c.In
			bad = bad || c.In < 0
		}
		s.mu.Lock()
		s.batches = append(s.batches, all)
		s.mu.Unlock()
		if bad {
			return errBad
		}
		return nil
	}
	return s
}

// call starts the calls in order, each on its own goroutine, and returns their errors.
func (s *slow) call(ctx context.Context, keys, ins []int) []error {
	var all sync.WaitGroup
	errs := make([]error, len(ins))
	for i, in := range ins {
		all.Go(func() {
			out, err := s.Do(ctx, keys[i], in)
			if err == nil && out != 2*in {
				err = errors.New("got another call's result")
			}
			errs[i] = err
		})
		synctest.Wait()
	}
	all.Wait()
	return errs
}

func TestGroup_BatchesConcurrentCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		defer s.Close()
		begin := time.Now()
		for _, err := range s.call(t.Context(), []int{1, 2, 2, 3, 4, 5}, []int{1, 2, 3, 4, 5, 6}) {
			require.NoError(t, err)
		}
		assert.Equal(t, [][]int{{1}, {2, 4, 5}, {3, 6}}, s.batches, "a batch has at most three calls, with distinct keys")
		assert.Equal(t, 3*time.Second, time.Since(begin))
	})
}

func TestGroup_IsolatesFailingCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		defer s.Close()
		errs := s.call(t.Context(), []int{1, 2, 3, 4}, []int{1, 2, -3, 4})
		for i, err := range errs {
			if i == 2 {
				require.ErrorIs(t, err, errBad)
			} else {
				require.NoError(t, err)
			}
		}
	})
}

func TestGroup_BisectsFailedBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		defer s.Close()
		s.MaxBatch = 256
		var all sync.WaitGroup
		begin, took := time.Now(), make([]time.Duration, 257)
		for i := range took {
			all.Go(func() {
				_, err := s.Do(t.Context(), i, 255-i) // the last one is bad
				assert.Equal(t, i == 256, err != nil, i)
				took[i] = time.Since(begin)
			})
			synctest.Wait()
		}
		all.Wait()
		assert.Len(t, s.batches, 2+2*8)
		assert.Equal(t, 3*time.Second, took[128], "the first half must not wait for the second")
	})
}

func TestGroup_CallerTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
		defer cancel()
		errs := s.call(ctx, []int{1, 2}, []int{1, 2})
		require.ErrorIs(t, errs[0], context.DeadlineExceeded)
		require.NotErrorIs(t, errs[0], actor.ErrNotDelivered, "the first call was in flight")
		require.ErrorIs(t, errs[1], actor.ErrNotDelivered, "the second call had not started")
		s.Close()
		assert.Equal(t, [][]int{{1}}, s.batches, "a withdrawn call must not run")
		_, err := s.Do(t.Context(), 1, 1)
		require.ErrorIs(t, err, groupcommit.ErrClosed)
	})
}

func TestGroup_BatchTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		defer s.Close()
		s.Timeout = time.Millisecond
		_, err := s.Do(t.Context(), 1, 1)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

func TestGroup_SlowBatchesShrink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var sizes []int
		perCall := 10 * time.Millisecond
		g := groupcommit.Group[int, int, int]{MaxBatch: 300, Parallel: 1, Timeout: time.Minute,
			Run: func(_ context.Context, batch []*groupcommit.Call[int, int, int]) error {
				<-time.After(time.Duration(len(batch)) * perCall)
				if sizes = append(sizes, len(batch)); len(sizes) == 4 {
					perCall /= 10
				}
				return nil
			}}
		defer g.Close()
		var all sync.WaitGroup
		for i := range 1000 {
			all.Go(func() { _, _ = g.Do(t.Context(), i, i) })
			synctest.Wait()
		}
		all.Wait()
		assert.Equal(t, []int{1, 300, 75, 75, 75, 150, 300, 24}, sizes)
	})
}

func TestGroup_BatchesGrowAsFarAsThePaceAllows(t *testing.T) {
	rows := []struct {
		name               string
		roundTrip, perCall time.Duration
		want               int
	}{
		{"a slow store", 0, 10 * time.Millisecond, 157},
		{"a distant store", time.Second, 0, 500},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var sizes []int
				g := groupcommit.Group[int, int, int]{MaxBatch: 500, Parallel: 1, Timeout: time.Minute,
					Run: func(_ context.Context, batch []*groupcommit.Call[int, int, int]) error {
						<-time.After(row.roundTrip + time.Duration(len(batch))*row.perCall)
						sizes = append(sizes, len(batch))
						return nil
					}}
				defer g.Close()
				for _, n := range []int{21, 501} {
					var all sync.WaitGroup
					for i := range n {
						all.Go(func() { _, _ = g.Do(t.Context(), i, i) })
						synctest.Wait()
					}
					all.Wait()
				}
				assert.Equal(t, []int{1, 20, 1, row.want}, sizes[:4])
			})
		})
	}
}

func TestGroup_LimitsBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		defer s.Close()
		s.Size = func(in int) int { return in << 18 }
		s.call(t.Context(), []int{1, 2, 3, 4, 5}, []int{1, 9, 2, 3, 1})
		assert.Equal(t, [][]int{{1}, {9}, {2, 3}, {1}}, s.batches)
	})
}

func TestGroup_NeverStartsCanceledCall(t *testing.T) {
	g := &groupcommit.Group[int, int, int]{MaxBatch: 1, Parallel: 1, Timeout: time.Minute}
	g.Run = func(context.Context, []*groupcommit.Call[int, int, int]) error { return nil }
	g.Close() // a call that reached the queue would now fail with ErrClosed
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := g.Do(ctx, 1, 1)
	require.ErrorIs(t, err, context.Canceled)
	require.ErrorIs(t, err, actor.ErrNotDelivered)
}

func TestGroup_StartsAnotherBatchOnlyBesideSlowOrDistantOnes(t *testing.T) {
	const ms = time.Millisecond
	type durations = []time.Duration
	for name, c := range map[string]struct {
		ended, flying durations     // of the batches
		want          time.Duration // for three calls of 2 ms, one after another
	}{
		"near":                  {durations{ms, 5 * ms}, durations{10 * ms}, 16 * ms},
		"near but stuck":        {durations{ms}, durations{time.Second}, 26 * ms},
		"distant":               {durations{2 * ms, 5 * ms}, durations{10 * ms}, 6 * ms},
		"no longer near":        {durations{ms, 11 * time.Second}, durations{10 * ms}, 6 * ms},
		"distant, two at once":  {nil, durations{10 * ms, 15 * ms}, 16 * ms},
		"distant and two stuck": {nil, durations{time.Second, time.Second}, 26 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := &groupcommit.Group[int, time.Duration, int]{MaxBatch: 1, Parallel: 4, MinOverlapDelay: 20 * ms, Timeout: time.Minute}
			g.Run = func(_ context.Context, batch []*groupcommit.Call[int, time.Duration, int]) error {
				<-time.After(batch[0].In)
				return nil
			}
			defer g.Close()
			do := func(d time.Duration) {
				_, err := g.Do(t.Context(), 1, d)
				assert.NoError(t, err, name)
			}
			for _, d := range c.ended {
				do(d)
			}
			for _, d := range c.flying {
				go do(d)
				synctest.Wait()
			}
			begin := time.Now()
			for range 3 {
				do(2 * ms)
			}
			assert.Equal(t, c.want, time.Since(begin), name)
		})
	}
}

func TestGroup_GapGrowsWithTheBatch(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{10 * time.Millisecond: time.Millisecond, time.Second: 20 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			g := groupcommit.Group[int, int, int]{MaxBatch: 1, Parallel: 1, Timeout: time.Minute, Gap: time.Millisecond,
				Run: func(context.Context, []*groupcommit.Call[int, int, int]) error { <-time.After(took); return nil }}
			defer g.Close()
			began := time.Now()
			var calls sync.WaitGroup
			for key := range 2 {
				calls.Go(func() {
					_, err := g.Do(t.Context(), key, 0)
					assert.NoError(t, err)
				})
			}
			calls.Wait()
			assert.Equal(t, want, time.Since(began)-2*took)
		})
	}
}

func TestGroup_LingersForABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		s.Linger = time.Millisecond
		require.NoError(t, errors.Join(s.call(t.Context(), []int{1, 2, 3}, []int{1, 2, 3})...))
		assert.Equal(t, [][]int{{1, 2, 3}}, s.batches)
	})
}

func TestGroup_ExtraTimeExtendsTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := groupcommit.Group[int, time.Duration, time.Duration]{MaxBatch: 1, Parallel: 1, Timeout: time.Second,
			ExtraTime: func(extra time.Duration) time.Duration { return extra },
			Run: func(ctx context.Context, batch []*groupcommit.Call[int, time.Duration, time.Duration]) error {
				deadline, _ := ctx.Deadline()
				batch[0].Out = time.Until(deadline)
				return nil
			}}
		defer g.Close()

		for _, extra := range []time.Duration{time.Minute, 0} {
			timeout, err := g.Do(t.Context(), 0, extra)
			require.NoError(t, err)
			assert.Equal(t, time.Second+extra, timeout)
		}
	})
}
