package main

import (
	"os"

	"golang.org/x/sys/windows"
)

// columns returns the terminal's width, or 0 if it is unknown.
func columns(terminal *os.File) int {
	var info windows.ConsoleScreenBufferInfo
	if err := windows.GetConsoleScreenBufferInfo(windows.Handle(terminal.Fd()), &info); err != nil {
		return 0
	}
	return int(info.Window.Right-info.Window.Left) + 1
}
