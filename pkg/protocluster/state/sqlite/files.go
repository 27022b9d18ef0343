package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
)

var errFileLost = errors.New("was deleted, moved or replaced while this process had it open; restart this process")

// openFiles detects that the database's paths no longer lead to the files that this process has
// open. SQLite would keep committing to those files, while a new process would create others
// and start a second cluster.
type openFiles struct {
	once     sync.Once
	conn     *sql.Conn // prevents SQLite from deleting the write-ahead log, as the last connection does
	recorded atomic.Pointer[map[string]fs.FileInfo]
}

// watch records the files of the database at path. Only the first call has an effect.
func (f *openFiles) watch(ctx context.Context, db *sql.DB, path string) error {
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	if _, err := schemaVersion(ctx, conn); err != nil { // the first query opens the log
		return errors.Join(err, conn.Close())
	}

	f.once.Do(func() {
		db.SetMaxOpenConns(readConnections + 1) // conn stays out of the pool
		f.conn = conn
		recorded := make(map[string]fs.FileInfo)
		for _, name := range [...]string{path, path + "-wal", path + "-shm"} {
			// On Windows, Stat doesn't read the file's identity. Calling SameFile does that now, while the path is still right.
			if info, err := os.Stat(name); err == nil && os.SameFile(info, info) {
				recorded[name] = info
			}
		}
		f.recorded.Store(&recorded)
	})

	if f.conn != conn { // an earlier call keeps its own
		return conn.Close()
	}
	return nil
}

// check returns an error that wraps errFileLost if a recorded file is no longer at its path. It
// must not open the files, because closing one would release SQLite's locks.
func (f *openFiles) check() error {
	recorded := f.recorded.Load()
	if recorded == nil {
		return nil
	}
	for name, original := range *recorded {
		current, err := os.Stat(name)
		isReplaced := err == nil && !os.SameFile(original, current)
		if isReplaced || errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("sqlite: the file %s %w", name, errFileLost)
		}
	}
	return nil
}

func (f *openFiles) close() {
	if f.recorded.Load() != nil {
		_ = f.conn.Close() // returns it to the pool
	}
}
