package main

import (
	"os/exec"
	"syscall"
)

// prepare makes the kernel kill the process if the demo dies without cleaning up.
func prepare(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
