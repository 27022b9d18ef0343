package parent

import "syscall"

// attributes makes Linux kill the child when its parent exits.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
