package checker

import (
	"time"

	"golang.org/x/sys/unix"
)

// Now returns the time since boot, including time spent suspended. All processes on the
// machine share this clock.
func Now() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		return 0 // cannot fail since Linux 2.6.39
	}
	return time.Duration(t.Nano())
}
