package console

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// escapes enables escape sequences on the console and reports whether it succeeded. By
// default, Windows prints them literally.
func escapes(out *os.File) bool {
	console := windows.Handle(out.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(console, &mode); err != nil {
		return false
	}
	return windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}

// Group makes cmd start in its own process group, so that [Interrupt] also reaches its
// children and Ctrl-C in the terminal reaches none of them.
func Group(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}

// Interrupt sends Ctrl-Break to cmd's process group, which a Go program receives as
// [os.Interrupt]. Ctrl-C cannot be sent to a group. Interrupt returns [ErrNone] if there
// is no console.
func Interrupt(cmd *exec.Cmd) error {
	err := windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, uint32(cmd.Process.Pid)) //nolint:gosec // PIDs are 32 bits
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNone, err)
	}
	return nil
}
