package sqlite

import (
	"errors"
	"io/fs"
	"os"
	"sync"
)

// creating keeps the other stores of this process from opening a new file until createPrivate has closed it. Closing a file
// releases all of the process's POSIX locks on it, including SQLite's.
var creating sync.Mutex //nolint:gochecknoglobals // the locks belong to the process

// createPrivate creates an empty database that only its owner can read, unless the file exists. SQLite would let every user
// read it, but gives the log and the shared memory the mode of the database.
func createPrivate(path string) {
	creating.Lock()
	defer creating.Unlock()

	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return
	}

	// If this fails, so does SQLite, whose error comes with advice.
	if file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600); err == nil { //nolint:gosec // the path is the caller's choice
		_ = file.Close() // nothing was written
	}
}
