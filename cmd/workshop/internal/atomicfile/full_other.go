//go:build !windows

package atomicfile

import "syscall"

const diskFull = syscall.ENOSPC

// inUse is empty because an open file can be replaced on this platform.
var inUse []error
