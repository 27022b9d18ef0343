package background

import (
	"cmp"
	"sync"
	"sync/atomic"
)

// Each calls f with each number below n, at most limit at a time, and returns once those calls have. After an error, it skips
// the numbers that it hasn't reached. It returns the error of the lowest number that has failed.
func Each(n, limit int, f func(i int) error) error {
	switch n {
	case 0:
		return nil
	case 1: // spare it a goroutine
		return f(0)
	}

	// Each goroutine starts another before it calls f. If the calls don't block, a few goroutines therefore make them all, which
	// is much cheaper than growing a new stack for each.
	errs := make([]error, n)
	var (
		claimed     atomic.Int64 // the number of calls that have begun, or at least n if no more may begin
		workers     sync.WaitGroup
		startWorker func(others int)
	)
	startWorker = func(others int) {
		workers.Go(func() {
			if others > 0 && int(claimed.Load()) < n {
				startWorker(others - 1)
			}
			for i := int(claimed.Add(1)) - 1; i < n; i = int(claimed.Add(1)) - 1 {
				errs[i] = f(i)
				if errs[i] != nil {
					claimed.Store(int64(n))
				}
			}
		})
	}
	startWorker(min(n, limit) - 1)

	workers.Wait()
	return cmp.Or(errs...)
}
