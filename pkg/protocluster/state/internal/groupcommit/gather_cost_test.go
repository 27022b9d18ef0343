package groupcommit_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestGather_SparesLargeBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = 50 * time.Microsecond
		batches := func(s *pacedStore) int32 {
			s.batchesFor(t, interval, 200*time.Microsecond)
			s.batchesFor(t, interval, 2001*time.Microsecond)
			return s.batchesFor(t, interval, 2001*time.Microsecond)
		}
		assert.InDelta(t, batches(newPacedStore(false)), batches(newPacedStore(true)), 1)
	})
}

func TestGather_NeverDelaysFourCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPacedStore(true)
		s.batchesFor(t, time.Millisecond, 200*time.Microsecond)
		s.takes = 3 * time.Millisecond
		began := time.Now()
		for range 50 {
			var calls sync.WaitGroup
			for i := range 4 {
				calls.Go(func() { _, _ = s.Do(t.Context(), i, 0) })
			}
			calls.Wait()
		}
		assert.Equal(t, time.Duration(s.batches.Load())*s.takes, time.Since(began))
	})
}

// Two goroutines may gather at once, but only one of them may then start a batch.
func TestGather_RespectsPatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = 300 * time.Microsecond
		s := newPacedStore(true)
		s.Parallel = 2
		s.MinOverlapDelay = 20 * time.Millisecond
		s.batchesFor(t, interval, 200*time.Microsecond)
		s.batchesFor(t, interval, 3*time.Millisecond)
		<-time.After(time.Second)
		for i := range 5 {
			go func() { _, _ = s.Do(t.Context(), i, 0) }()
			<-time.After(interval)
		}
		assert.Equal(t, int32(1), s.batches.Load())
		s.Close()
	})
}
