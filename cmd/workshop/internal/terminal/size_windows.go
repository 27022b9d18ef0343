package terminal

import (
	"os"

	"golang.org/x/sys/windows"
)

// screenSize returns the terminal's size, or zeros if it is unknown.
func screenSize(terminal *os.File) (columns, rows int) {
	var info windows.ConsoleScreenBufferInfo
	if err := windows.GetConsoleScreenBufferInfo(windows.Handle(terminal.Fd()), &info); err != nil {
		return 0, 0
	}
	return int(info.Window.Right-info.Window.Left) + 1, int(info.Window.Bottom-info.Window.Top) + 1
}
