package progress

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

const (
	lockTimeout = 2 * time.Second
	lockPoll    = 20 * time.Millisecond
	lockStale   = 10 * time.Second // no update takes this long, so the holder must have crashed
)

// acquire takes a cross-process lock by creating file exclusively.
func acquire(file string) (release func(), err error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return nil, err
	}
	tick := time.NewTicker(lockPoll)
	defer tick.Stop()
	for deadline := time.Now().Add(lockTimeout); ; <-tick.C {
		f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		switch {
		case err == nil:
			_ = f.Close()
			return func() { _ = os.Remove(file) }, nil
		// Windows returns ErrPermission for a file being deleted
		case !errors.Is(err, os.ErrExist) && !errors.Is(err, os.ErrPermission):
			return nil, err
		}
		if info, err := os.Stat(file); err == nil && time.Since(info.ModTime()) > lockStale {
			_ = os.Remove(file)
			continue
		}
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("another workshop command holds the lock %s; if none is running, delete that file", file)
		}
	}
}
