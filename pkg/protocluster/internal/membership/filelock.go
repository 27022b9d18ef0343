package membership

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// maxLockFiles is the number of members that can hold a FileLock with the same prefix.
const maxLockFiles = 1024

// A FileLock implements Processes for members that share a directory. Each locks one of several
// numbered files for as long as it is a member. The operating system releases the lock when the
// process exits, but not while it is paused, and no lock survives a reboot.
//
// A name consists of the file's number, the file's identity and a random part. The files are empty
// and are reused. If one is deleted or replaced, its identity changes and it proves nothing.
type FileLock struct {
	prefix string
	file   *os.File
	held   string // the first two parts of self
	self   string
}

// LockFile locks the first free file whose path is prefix followed by a number. It creates
// the file and its directory if necessary.
func LockFile(prefix string) (*FileLock, error) {
	if err := os.MkdirAll(filepath.Dir(prefix), 0o777); err != nil { //nolint:gosec // members may run as different users
		return nil, err
	}
	l := &FileLock{prefix: prefix}
	for n := range maxLockFiles {
		file, name, err := l.try(n, true)
		if errors.Is(err, errLocked) {
			continue
		} else if err != nil {
			return nil, err
		}
		l.file, l.held, l.self = file, name, name+"/"+rand.Text()
		if l.isFree(n, name) {
			return nil, errors.Join(fmt.Errorf("the file system ignores locks on %s", file.Name()), l.Close())
		}
		return l, nil
	}
	return nil, fmt.Errorf("all %d files %s-* are locked", maxLockFiles, prefix)
}

var errLocked = errors.New("the file is locked")

// try opens and locks file n, and returns it with its number and identity. Only an exclusive
// attempt creates the file.
func (l *FileLock) try(n int, exclusive bool) (file *os.File, name string, err error) {
	flags := os.O_RDONLY
	if exclusive {
		flags |= os.O_CREATE
	}
	if file, err = os.OpenFile(fmt.Sprint(l.prefix, "-", n), flags, 0o644); err != nil { //nolint:gosec // the file is empty
		return nil, "", err
	}
	identity, err := tryLock(file, exclusive)
	if err != nil {
		return nil, "", errors.Join(err, file.Close())
	}
	return file, fmt.Sprint(n, ":", identity), nil
}

// isFree reports whether file n is the named one and no member holds its lock.
func (l *FileLock) isFree(n int, name string) bool {
	file, found, err := l.try(n, false)
	if err != nil {
		return false
	}
	_ = file.Close() // nothing was written
	return found == name
}

// Process implements Processes.
func (l *FileLock) Process() string { return l.self }

// Ended implements Processes. It returns false if a third member has taken over the file. That
// member reports the exit in its join request.
func (l *FileLock) Ended(process string) bool {
	name, _, _ := strings.Cut(process, "/")
	if name == l.held {
		return process != l.self
	}
	digits, _, _ := strings.Cut(name, ":")
	n, err := strconv.Atoi(digits)
	return err == nil && l.isFree(n, name)
}

// Close releases the lock, which tells the other members that this one will never serve again. It
// does nothing if l is nil or closed.
func (l *FileLock) Close() error {
	if l == nil {
		return nil
	}
	if err := l.file.Close(); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}
