//go:build linux || darwin

package membership

import (
	"time"

	"golang.org/x/sys/unix"
)

// asleep returns the difference between the clock that counts suspended time and Go's
// monotonic clock, which does not. It reads the monotonic clock last, so that a delay
// between the two readings is not mistaken for a suspension.
func asleep() time.Duration {
	var going, standing unix.Timespec
	if unix.ClockGettime(clockWithSuspend, &going) != nil || unix.ClockGettime(clockWithoutSuspend, &standing) != nil {
		return 0
	}
	return time.Duration(going.Nano() - standing.Nano())
}
