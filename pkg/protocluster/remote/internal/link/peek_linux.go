package link

import (
	"errors"
	"net"
	"syscall"
)

// peek waits for the first byte on conn and returns it without consuming it. ok is false
// if conn does not support that.
func peek(conn net.Conn) (first byte, ok bool) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return 0, false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, false
	}
	var buf [1]byte
	n := 0
	failed := raw.Read(func(fd uintptr) bool {
		n, _, err = syscall.Recvfrom(int(fd), buf[:], syscall.MSG_PEEK)
		return !errors.Is(err, syscall.EAGAIN)
	})
	return buf[0], n == 1 && err == nil && failed == nil
}
