//go:build unix

package tty

import (
	"context"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/protocluster/workshop/internal/console"
)

// guard makes a crash restore the current mode, until stop is called. Without sh and stty, it does nothing.
//
// A panic in another goroutine, a fatal error and Ctrl-\ run no deferred calls, so a shell waits for the first line of the crash
// report. The rest overflows the socket's buffer, which keeps this process from exiting until that shell is done.
func (t *Terminal) guard() (stop func()) {
	stty := exec.CommandContext(context.Background(), "stty", "-g")
	stty.Stdin = t.in
	mode, err := stty.Output()
	if err != nil {
		return func() {}
	}
	syscall.ForkLock.RLock() // no other child may inherit the socket
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		syscall.ForkLock.RUnlock()
		return func() {}
	}
	syscall.CloseOnExec(ends[0])
	syscall.CloseOnExec(ends[1])
	syscall.ForkLock.RUnlock()
	_ = syscall.SetsockoptInt(ends[0], syscall.SOL_SOCKET, syscall.SO_SNDBUF, 64)
	report, reader := os.NewFile(uintptr(ends[0]), "crash"), os.NewFile(uintptr(ends[1]), "crash") //nolint:gosec // they are not negative
	defer report.Close()
	defer reader.Close()

	const script = `trap "" TTOU; read -r line <&3 && stty "$1" && printf %s "$2"`
	shell := exec.CommandContext(context.Background(), "sh", "-c", script, "sh", strings.TrimSpace(string(mode)), unmarkPastes)
	shell.Stdin, shell.Stdout, shell.ExtraFiles = t.in, t.out, []*os.File{reader}
	console.Group(shell) // out of the reach of Ctrl-\
	if shell.Start() != nil {
		return func() {}
	}
	_ = debug.SetCrashOutput(report, debug.CrashOptions{})
	return func() {
		_ = debug.SetCrashOutput(nil, debug.CrashOptions{})
		_ = shell.Process.Kill()
		_ = shell.Wait()
	}
}
