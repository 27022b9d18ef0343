// Package console hides the differences between Windows and other platforms in detecting
// terminals and interrupting child processes.
package console

import (
	"errors"
	"os"
)

// ErrNone is returned by [Interrupt] on Windows when the program has no console, as
// happens in some editors.
var ErrNone = errors.New("console: cannot interrupt a process without a console")

// Screen reports whether out is a terminal that supports ANSI escape sequences.
func Screen(out *os.File) bool {
	info, err := out.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && os.Getenv("TERM") != "dumb" && escapes(out)
}
