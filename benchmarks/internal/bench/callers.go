package bench

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// Times holds the durations of operations performed by concurrent callers.
type Times struct {
	Took time.Duration   // elapsed time of the whole run
	Each []time.Duration // one per operation, sorted; never empty
}

// Callers starts the given number of goroutines, each of which calls do n times. It waits
// until all have finished or failed.
func Callers(ctx context.Context, callers, n int, do func(ctx context.Context, caller, i int) error) (*Times, error) {
	each := make([]time.Duration, callers*n)
	errs := make([]error, callers)
	var done sync.WaitGroup
	start := time.Now()
	for caller := range callers {
		done.Go(func() {
			times := each[caller*n : (caller+1)*n]
			for i := range times {
				began := time.Now()
				if err := do(ctx, caller, i); err != nil {
					errs[caller] = err
					return
				}
				times[i] = time.Since(began)
			}
		})
	}
	done.Wait()
	t := &Times{Took: time.Since(start), Each: each}
	slices.Sort(each)
	return t, errors.Join(errs...)
}

// Rate returns the number of operations per second.
func (t *Times) Rate() float64 { return float64(len(t.Each)) / t.Took.Seconds() }

// Percentile returns the given percentile of the durations, in nanoseconds.
func (t *Times) Percentile(percent int) float64 {
	return float64(t.Each[min(len(t.Each)*percent/100, len(t.Each)-1)])
}
