//go:build !windows

package console

import (
	"os"
	"os/exec"
	"syscall"
)

// escapes always returns true. Terminals without escape sequences identify themselves
// through TERM.
func escapes(*os.File) bool { return true }

// Group makes cmd start in its own process group, so that [Interrupt] also reaches its
// children and Ctrl-C in the terminal reaches none of them.
func Group(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// Interrupt sends SIGINT to cmd's process group, as Ctrl-C would.
func Interrupt(cmd *exec.Cmd) error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
