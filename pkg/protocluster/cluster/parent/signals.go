//go:build linux || darwin

package parent

import (
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// signals receives the signals that the parent forwards to its child.
type signals chan os.Signal

// catch starts buffering signals for the child. Ignored signals stay ignored in both
// processes.
func catch() signals {
	caught := make(signals, 16)
	for _, s := range []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2} {
		if !signal.Ignored(s) {
			signal.Notify(caught, s)
		}
	}
	return caught
}

// release stops catching signals.
func (c signals) release() {
	signal.Stop(c)
	close(c)
}

// forward forwards signals to child until release is called.
func (c signals) forward(child *os.Process) {
	for s := range c {
		if !fromTerminal(s) {
			_ = child.Signal(s) // the child may have exited
		}
	}
}

// fromTerminal reports whether s is a keyboard signal and this process is in a terminal's
// foreground group, in which case the child has received it too. Go does not expose a
// signal's sender, so a signal sent only to the parent is treated the same way.
func fromTerminal(s os.Signal) bool {
	return slices.Contains([]os.Signal{syscall.SIGINT, syscall.SIGQUIT}, s) &&
		slices.ContainsFunc([]int{0, 1, 2}, func(file int) bool {
			group, err := unix.IoctlGetInt(file, unix.TIOCGPGRP)
			return err == nil && group == unix.Getpgrp()
		})
}
