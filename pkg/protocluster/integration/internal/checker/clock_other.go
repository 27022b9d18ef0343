//go:build !linux

package checker

import "time"

// Now returns the wall-clock time. All processes on the machine share this clock, but it
// jumps if the system time is changed.
func Now() time.Duration { return time.Duration(time.Now().UnixNano()) }
