//go:build unix && !linux

package process

import "syscall"

// endWithParent does nothing, because the system has no such feature.
func endWithParent(*syscall.SysProcAttr) {}
