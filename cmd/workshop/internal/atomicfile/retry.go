package atomicfile

import (
	"errors"
	"os"
	"slices"
	"time"
)

const (
	retryTimeout  = 2 * time.Second
	retryInterval = 5 * time.Millisecond
)

// Read returns the contents of file. It is safe to call while [Write] replaces the file.
func Read(file string) (text []byte, err error) {
	err = retry(inUse, func() error {
		text, err = os.ReadFile(file)
		return err
	})
	return text, err
}

// retry calls do, retrying for a limited time while it fails with one of the given
// transient errors. Windows refuses to replace an open file or to open a file that is
// being replaced.
func retry(transient []error, do func() error) error {
	for deadline := time.Now().Add(retryTimeout); ; <-time.After(retryInterval) {
		err := do()
		isTransient := slices.ContainsFunc(transient, func(e error) bool { return errors.Is(err, e) })
		if !isTransient || time.Now().After(deadline) {
			return err
		}
	}
}
