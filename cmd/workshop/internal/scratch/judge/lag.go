package main

import (
	"context"
	"sync/atomic"
	"time"
)

const pollInterval = 20 * time.Millisecond

// A lag adds up the time for which the machine has stalled.
type lag struct{ total atomic.Int64 }

// measure calls probe, which is normally quick, and counts the delays of the judge and of the probe, until ctx is done.
func (l *lag) measure(ctx context.Context, probe func()) {
	const interval, tolerated = 100 * time.Millisecond, 200 * time.Millisecond
	for began := time.Now(); sleep(ctx, interval); began = time.Now() {
		probe()
		if late := time.Since(began) - interval; late > tolerated {
			l.total.Add(int64(late))
		}
	}
}

// watch returns a function that reports whether the machine has been too busy since then. That means stalled for over a second,
// and for a tenth of the time.
func (l *lag) watch() (wasBusy func() bool) {
	began, before := time.Now(), l.total.Load()
	return func() bool { return time.Duration(l.total.Load()-before) > max(time.Second, time.Since(began)/10) }
}

// sleep waits for d. It returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// await reports whether ok has become true within d, and before ctx was done.
func await(ctx context.Context, d time.Duration, ok func() bool) bool {
	for end := time.Now().Add(d); !ok(); {
		if time.Now().After(end) || !sleep(ctx, pollInterval) {
			return false
		}
	}
	return true
}
