package dockerlab

import (
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// detach gives the process its own hidden console, so that it keeps running after Ctrl-C
// and after the terminal is closed.
func detach(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW}
}
