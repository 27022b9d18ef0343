//go:build unix

package process

import (
	"os/exec"
	"syscall"

	"github.com/protocluster/workshop/internal/console"
)

// startTree starts cmd in a new process group, and returns a function that kills the group.
func startTree(cmd *exec.Cmd) (kill func(), err error) {
	console.Group(cmd)
	endWithParent(cmd.SysProcAttr)
	kill = func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // the group may be empty
	return kill, cmd.Start()
}
