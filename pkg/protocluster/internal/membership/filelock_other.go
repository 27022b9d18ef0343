//go:build !linux && !darwin && !freebsd && !netbsd && !openbsd && !windows

package membership

import (
	"errors"
	"os"
)

func tryLock(*os.File, bool) (uint64, error) { return 0, errors.ErrUnsupported }
