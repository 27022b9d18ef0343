//go:build !windows

package terminal

import (
	"os"

	"golang.org/x/sys/unix"
)

// screenSize returns the terminal's size, or zeros if it is unknown.
func screenSize(terminal *os.File) (columns, rows int) {
	size, err := unix.IoctlGetWinsize(int(terminal.Fd()), unix.TIOCGWINSZ) //nolint:gosec // file descriptors fit in an int
	if err != nil {
		return 0, 0
	}
	return int(size.Col), int(size.Row)
}
