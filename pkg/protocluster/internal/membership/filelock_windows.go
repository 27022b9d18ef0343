package membership

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// tryLock locks file until it is closed, or returns errLocked. It returns the file's index,
// which no other file can take while this one is open.
func tryLock(file *os.File, exclusive bool) (identity uint64, err error) {
	how := uint32(windows.LOCKFILE_FAIL_IMMEDIATELY)
	if exclusive {
		how |= windows.LOCKFILE_EXCLUSIVE_LOCK
	}
	handle := windows.Handle(file.Fd())
	if err = windows.LockFileEx(handle, how, 0, 1, 0, new(windows.Overlapped)); errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return 0, errLocked
	} else if err != nil {
		return 0, err
	}
	var info windows.ByHandleFileInformation
	err = windows.GetFileInformationByHandle(handle, &info)
	return uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow), err
}
