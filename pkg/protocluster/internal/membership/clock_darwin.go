package membership

import "golang.org/x/sys/unix"

const (
	clockWithSuspend    = unix.CLOCK_MONOTONIC
	clockWithoutSuspend = unix.CLOCK_UPTIME_RAW
)
