package atomicfile

import (
	"errors"
	"os"
	"slices"
	"time"
)

const (
	busyPatience = 2 * time.Second
	busyPoll     = 5 * time.Millisecond
)

// Read returns the contents of file. It is safe to call while [Write] replaces the file.
func Read(file string) (text []byte, err error) {
	err = patiently(inUse, func() error {
		text, err = os.ReadFile(file)
		return err
	})
	return text, err
}

// patiently calls do, retrying for a limited time while it fails with one of the given
// transient errors. Windows refuses to replace an open file or to open a file that is
// being replaced.
func patiently(passing []error, do func() error) error {
	for deadline := time.Now().Add(busyPatience); ; <-time.After(busyPoll) {
		err := do()
		passes := slices.ContainsFunc(passing, func(e error) bool { return errors.Is(err, e) })
		if !passes || time.Now().After(deadline) {
			return err
		}
	}
}
