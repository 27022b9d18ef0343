//go:build linux || darwin || freebsd || netbsd || openbsd

package membership

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// tryLock locks file until it is closed, or returns errLocked. It returns the file's inode number,
// which no other file can take while this one is open. The device number is left out, because
// it can change with a reboot.
func tryLock(file *os.File, exclusive bool) (identity uint64, err error) {
	how := unix.LOCK_SH
	if exclusive {
		how = unix.LOCK_EX
	}
	if err = unix.Flock(int(file.Fd()), how|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return 0, errLocked
	} else if err != nil {
		return 0, err
	}
	var inode unix.Stat_t
	err = unix.Fstat(int(file.Fd()), &inode)
	return inode.Ino, err
}
