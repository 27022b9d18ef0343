//go:build unix

package dockerlab

import (
	"os/exec"
	"syscall"
)

// detach makes the process keep running after the terminal is closed.
func detach(c *exec.Cmd) { c.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }
