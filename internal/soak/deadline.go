package soak

import (
	"errors"
	"fmt"
	"os"
)

// RequestRetry asks make soak to run the current step again because it missed a deadline, and
// reports whether it will. If so, the caller continues with its safety checks, and fails only if
// they do: a step that fails is never retried. Otherwise the missed deadline is a failure.
func RequestRetry(missed string) bool {
	name := os.Getenv("MISSED_DEADLINES") // set only during a step's first attempt
	if name == "" {
		return false
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return false
	}
	_, err = fmt.Fprintln(f, missed)
	return errors.Join(err, f.Close()) == nil
}

// Latef reports a failure that a slow machine can cause. It is like t.Errorf, except that the test
// does not fail if [RequestRetry] succeeds. Never use it for a safety violation.
func Latef(t T, format string, args ...any) {
	t.Helper()
	missed, report := fmt.Sprintf(format, args...), t.Errorf
	if RequestRetry(missed) {
		report = t.Logf
	}
	report("missed a deadline: %s", missed)
}
