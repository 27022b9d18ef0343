package membership

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// timerfd is a kernel timer that Go's network poller waits on. See timerfd_create(2).
type timerfd struct{ file *os.File }

// newAlarm returns nil if the kernel cannot create a timer for this process.
func newAlarm() alarm {
	fd, err := unix.TimerfdCreate(unix.CLOCK_BOOTTIME, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil
	}
	return timerfd{os.NewFile(uintptr(fd), "alarm")}
}

func (a timerfd) set(d time.Duration) bool {
	conn, err := a.file.SyscallConn()
	if err != nil {
		return false
	}
	once := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(max(d, 1)))}
	failed := conn.Control(func(fd uintptr) { err = unix.TimerfdSettime(int(fd), 0, &once, nil) })
	return failed == nil && err == nil
}

func (a timerfd) wait() bool {
	var rings [8]byte // the expiration count
	_, err := a.file.Read(rings[:])
	return err == nil
}

func (a timerfd) close() { _ = a.file.Close() }
