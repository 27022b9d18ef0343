package link

import (
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"
)

const tlsHandshake = 22 // the type of the first record on a TLS connection

// listener is a listener that logs errors from Accept, and can end unfinished handshakes. A gRPC server that is
// stopping closes only established connections, and would wait for the others to time out.
type listener struct {
	net.Listener
	warnings      *warningLog
	handshakeTime time.Duration // the longest that a handshake can last, including its rejection

	mu     sync.Mutex
	recent []acceptedConn // oldest first; includes every connection that may still be in its handshake
	closed bool
}

type acceptedConn struct {
	conn net.Conn
	at   time.Time
}

func (l *listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		if !errors.Is(err, net.ErrClosed) {
			l.warnings.warn("cannot accept connections", "", diagnose(err))
		}
		return nil, err
	}

	if !l.track(conn) {
		return nil, errors.Join(net.ErrClosed, conn.Close())
	}
	return conn, nil
}

// track records conn, and forgets the connections whose handshakes must be over. It returns false after closeRecent.
func (l *listener) track(conn net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.recent) > 0 && time.Since(l.recent[0].at) > l.handshakeTime {
		l.recent[0] = acceptedConn{}
		l.recent = l.recent[1:]
	}
	l.recent = append(l.recent, acceptedConn{conn, time.Now()})
	return !l.closed
}

// closeRecent closes the connections that may be in their handshakes, and any that are accepted later. It is separate from Close,
// which gRPC also calls after Accept has failed, when established connections must stay open.
func (l *listener) closeRecent() {
	l.mu.Lock()
	recent := l.recent
	l.recent = nil
	l.closed = true
	l.mu.Unlock()

	for _, r := range recent {
		_ = r.conn.Close() // it may be closed already
	}
}

// logHandshakeError logs a handshake in which either side rejected the other's certificate. It
// ignores connections that only check whether the port is open.
func (wl *warningLog) logHandshakeError(conn net.Conn, err error) {
	if why := diagnose(err); strings.Contains(why.text, "tls: ") || strings.Contains(why.text, "x509: ") {
		wl.warn("incoming connection failed", hostOf(conn.RemoteAddr()), why)
	}
}

// hostOf returns the host of a. The port of an incoming connection is ephemeral.
func hostOf(a net.Addr) string {
	host, _, err := net.SplitHostPort(a.String())
	if err != nil {
		return a.String()
	}
	return host
}

// plaintextCreds is insecure credentials that detect peers attempting a TLS handshake.
type plaintextCreds struct {
	credentials.TransportCredentials
	warnings *warningLog
}

func (p plaintextCreds) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if first, ok := peek(conn); ok {
		p.warnings.checkFirstByte(conn, first)
		return p.TransportCredentials.ServerHandshake(conn)
	}
	return p.TransportCredentials.ServerHandshake(&sniffedConn{Conn: conn, warnings: p.warnings})
}

// checkFirstByte logs a warning if the first byte of a plaintext connection starts a TLS
// handshake.
func (wl *warningLog) checkFirstByte(conn net.Conn, first byte) {
	if first == tlsHandshake {
		wl.warn("incoming connection failed", hostOf(conn.RemoteAddr()),
			diagnosis{text: "the peer uses TLS, but this node uses plaintext"})
	}
}

// sniffedConn is a connection that inspects the first byte it reads.
type sniffedConn struct {
	net.Conn
	warnings *warningLog
	checked  bool // accessed only by the single reader
}

func (c *sniffedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 && !c.checked {
		c.checked = true
		c.warnings.checkFirstByte(c, p[0])
	}
	return n, err
}
