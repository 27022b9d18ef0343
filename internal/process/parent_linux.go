package process

import "syscall"

// endWithParent makes the system kill a child if this process is killed before it can do so.
func endWithParent(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGKILL }
