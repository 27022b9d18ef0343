package atomicfile

import "syscall"

// diskFull is ERROR_DISK_FULL.
const diskFull = syscall.Errno(112)

// inUse holds ERROR_ACCESS_DENIED and ERROR_SHARING_VIOLATION.
var inUse = []error{syscall.Errno(5), syscall.Errno(32)}
