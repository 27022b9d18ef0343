//go:build !windows

package main

import (
	"os"

	"golang.org/x/sys/unix"
)

// columns returns the terminal's width, or 0 if it is unknown.
func columns(terminal *os.File) int {
	size, err := unix.IoctlGetWinsize(int(terminal.Fd()), unix.TIOCGWINSZ) //nolint:gosec // file descriptors fit in an int
	if err != nil {
		return 0
	}
	return int(size.Col)
}
