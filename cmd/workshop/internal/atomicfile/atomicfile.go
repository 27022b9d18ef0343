// Package atomicfile writes files atomically, so that a crash or a full disk leaves the
// previous contents intact.
//
// [Write] may be called concurrently from several goroutines and processes. The last
// write wins.
package atomicfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// FullError reports that the disk is full. The file's previous contents are intact.
type FullError struct {
	File string
	Err  error
}

func (e *FullError) Error() string {
	return fmt.Sprintf("cannot write %s: the disk is full (the file is unchanged); free up some space and retry", e.File)
}

// Unwrap returns the underlying system error.
func (e *FullError) Unwrap() error { return e.Err }

// Write replaces the contents of file with text, creating its directory if necessary.
func Write(file string, text []byte) error {
	return full(file, write(file, text))
}

// CheckSpace returns a [*FullError] if dir has no space for a file of the given size. It leaves
// no file behind.
func CheckSpace(dir string, size int) error {
	probe, err := os.CreateTemp(dir, "room.*.tmp")
	if err != nil {
		return full(dir, err)
	}
	defer func() { _ = os.Remove(probe.Name()) }()
	_, err = probe.Write(make([]byte, size))
	return full(probe.Name(), errors.Join(err, probe.Close()))
}

// full converts a disk-full error to a *FullError, and returns any other error unchanged.
func full(file string, err error) error {
	if errors.Is(err, diskFull) || errors.Is(err, errShort) {
		return &FullError{File: file, Err: err}
	}
	return err
}

var errShort = errors.New("short write")

func write(file string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	temporary, err := os.CreateTemp(filepath.Dir(file), filepath.Base(file)+".*.tmp")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(temporary.Name()) }() // already gone if the rename succeeded
	n, err := temporary.Write(text)
	if err == nil && n < len(text) {
		err = errShort
	}
	if err = errors.Join(err, temporary.Chmod(0o644), temporary.Sync(), temporary.Close()); err != nil {
		return err
	}
	return retry(inUse, func() error { return os.Rename(temporary.Name(), file) })
}
