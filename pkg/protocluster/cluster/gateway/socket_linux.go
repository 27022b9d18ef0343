package gateway

import (
	"crypto/tls"
	"math"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// limitUnsent makes a write to conn return as soon as the peer has read about that much. By default, Linux buffers megabytes and waits
// for a third of them to drain, so a slow reader would look like one that has stopped.
func limitUnsent(conn net.Conn, bytes int) { setTCPOption(conn, unix.TCP_NOTSENT_LOWAT, bytes) }

// limitUnacknowledged makes conn fail once its peer has acknowledged neither data nor keepalive probes for that long. Zero restores
// the default, which is about 15 minutes for data.
func limitUnacknowledged(conn net.Conn, timeout time.Duration) {
	setTCPOption(conn, unix.TCP_USER_TIMEOUT, int(min(timeout.Milliseconds(), math.MaxInt32)))
}

// setTCPOption has no effect unless conn is a socket.
func setTCPOption(conn net.Conn, option, value int) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if socket, ok := conn.(syscall.Conn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, option, value) })
		}
	}
}
