package groupcommit_test

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
)

// A pacedStore counts its batches, which take a time that the test sets.
type pacedStore struct {
	groupcommit.Group[int, int, int]

	takes   time.Duration
	batches atomic.Int32
}

func newPacedStore(gathers bool) *pacedStore {
	s := &pacedStore{MaxBatch: 500, Parallel: 1, Timeout: time.Minute, WaitsForMore: gathers}
	s.Run = func(context.Context, []*groupcommit.Call[int, int, int]) error {
		s.batches.Add(1)
		<-time.After(s.takes)
		return nil
	}
	return s
}

// batchesFor makes 1,000 calls at the given interval, and returns the number of batches that they took.
func (s *pacedStore) batchesFor(t *testing.T, interval, takes time.Duration) int32 {
	t.Helper()
	s.takes = takes
	var calls sync.WaitGroup
	for i := range 1000 {
		calls.Go(func() {
			_, err := s.Do(t.Context(), i, 0)
			assert.NoError(t, err)
		})
		<-time.After(interval)
	}
	calls.Wait()
	return s.batches.Swap(0)
}

func TestGather_WaitsOnlyWhileTheStoreIsCongested(t *testing.T) {
	const us = time.Microsecond
	for name, row := range map[string]struct {
		interval time.Duration
		takes    []time.Duration // in successive phases
		want     float64         // the share of the last phase's batches that remains
	}{
		"congested":   {300 * us, []time.Duration{200 * us, 2001 * us}, 0.68},
		"recovered":   {50 * us, []time.Duration{200 * us, 2001 * us, 501 * us, 501 * us}, 1},
		"distant":     {1000 * us, []time.Duration{5001 * us, 7001 * us}, 1},
		"few callers": {2100 * us, []time.Duration{200 * us, 2001 * us}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			with, without := newPacedStore(true), newPacedStore(false)
			var share float64
			for _, takes := range row.takes {
				share = float64(with.batchesFor(t, row.interval, takes)) / float64(without.batchesFor(t, row.interval, takes))
			}
			assert.InDelta(t, row.want, share, 0.03, name)
		})
	}
}

func TestGather_LetsReadyCallersJoin(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		const rounds = 200
		s := newPacedStore(true)
		s.takes = time.Millisecond
		for range rounds {
			var calls sync.WaitGroup
			for i := range 8 {
				calls.Go(func() { _, _ = s.Do(t.Context(), i, 0) })
			}
			calls.Wait()
			synctest.Wait()
		}
		assert.Less(t, int(s.batches.Load()), rounds*3/2, "without yielding, each round takes two batches")
	})
}
