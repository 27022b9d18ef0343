package cli

import (
	"errors"
	"fmt"
)

// ErrFailed signals a failure that has already been reported to the user.
var ErrFailed = errors.New("tests failed")

// A UsageError reports an invalid command line.
type UsageError struct{ text string }

// Usagef returns a [*UsageError] with a message that is formatted as by [fmt.Sprintf].
func Usagef(format string, args ...any) error { return &UsageError{fmt.Sprintf(format, args...)} }

func (e *UsageError) Error() string { return e.text }
