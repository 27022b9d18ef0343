package parent

import "syscall"

// attributes returns nil. On macOS, the child detects its parent's exit by itself.
func attributes() *syscall.SysProcAttr { return nil }
