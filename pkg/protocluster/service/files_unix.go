//go:build unix

package service

import (
	"math"
	"syscall"
)

// openFileLimit returns the number of files that the process may open. The runtime has raised it as far as it can.
func openFileLimit() int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxInt32
	}
	return int64(min(limit.Cur, math.MaxInt32))
}
