//go:build linux || darwin

package parentlink

import (
	"os"

	"golang.org/x/sys/unix"
)

// open duplicates the link at the given file descriptor, or returns nil if the descriptor
// is not a socket. Both descriptors are set to close on exec.
func open(file int, digest string) *Link {
	if _, err := unix.GetsockoptInt(file, unix.SOL_SOCKET, unix.SO_TYPE); err != nil {
		return nil
	}
	unix.CloseOnExec(file)
	own, err := unix.FcntlInt(uintptr(file), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil || unix.SetNonblock(own, true) != nil {
		return nil
	}
	return &Link{os.NewFile(uintptr(own), "parent"), digest}
}

// NewChild creates the link and the secret for a child that has yet to be started.
func NewChild() (*Child, error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	for _, end := range ends {
		unix.CloseOnExec(end)
	}
	if err := unix.SetNonblock(ends[0], true); err != nil {
		return nil, os.NewSyscallError("fcntl", err)
	}
	return &Child{
		secret: NewSecret(), others: make(map[string][]string),
		mine: os.NewFile(uintptr(ends[0]), "child"), theirs: os.NewFile(uintptr(ends[1]), "link"),
	}, nil
}

// Ended makes Follow return once it has read everything that the child wrote, even if the
// child's own children still hold the link open.
func (c *Child) Ended() {
	if conn, err := c.theirs.SyscallConn(); err == nil {
		_ = conn.Control(func(fd uintptr) { _ = unix.Shutdown(int(fd), unix.SHUT_WR) })
	}
}
