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
	notices       *warningLog
	handshakeTime time.Duration // the longest that a handshake can last, including its rejection

	mu     sync.Mutex
	recent []acceptedConn // oldest first; includes every connection that may still be in its handshake
	closed bool
}

type acceptedConn struct {
	conn net.Conn
	at   time.Time
}

func (d *listener) Accept() (net.Conn, error) {
	conn, err := d.Listener.Accept()
	if err != nil {
		if !errors.Is(err, net.ErrClosed) {
			d.notices.warn("cannot accept connections", "", diagnose(err))
		}
		return nil, err
	}

	if !d.track(conn) {
		return nil, errors.Join(net.ErrClosed, conn.Close())
	}
	return conn, nil
}

// track records conn, and forgets the connections whose handshakes must be over. It returns false after closeRecent.
func (d *listener) track(conn net.Conn) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for len(d.recent) > 0 && time.Since(d.recent[0].at) > d.handshakeTime {
		d.recent[0] = acceptedConn{}
		d.recent = d.recent[1:]
	}
	d.recent = append(d.recent, acceptedConn{conn, time.Now()})
	return !d.closed
}

// closeRecent closes the connections that may be in their handshakes, and any that are accepted later. It is separate from Close,
// which gRPC also calls after Accept has failed, when established connections must stay open.
func (d *listener) closeRecent() {
	d.mu.Lock()
	recent := d.recent
	d.recent = nil
	d.closed = true
	d.mu.Unlock()

	for _, r := range recent {
		_ = r.conn.Close() // it may be closed already
	}
}

// logHandshakeError logs a handshake in which either side rejected the other's certificate. It
// ignores connections that only check whether the port is open.
func (t *warningLog) logHandshakeError(conn net.Conn, err error) {
	if why := diagnose(err); strings.Contains(why.text, "tls: ") || strings.Contains(why.text, "x509: ") {
		t.warn("incoming connection failed", hostOf(conn.RemoteAddr()), why)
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

// plaintext is insecure credentials that detect peers attempting a TLS handshake.
type plaintext struct {
	credentials.TransportCredentials
	notices *warningLog
}

func (p plaintext) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if first, ok := peek(conn); ok {
		p.notices.checkFirstByte(conn, first)
		return p.TransportCredentials.ServerHandshake(conn)
	}
	return p.TransportCredentials.ServerHandshake(&sniffedConn{Conn: conn, notices: p.notices})
}

// checkFirstByte logs a warning if the first byte of a plaintext connection starts a TLS
// handshake.
func (t *warningLog) checkFirstByte(conn net.Conn, first byte) {
	if first == tlsHandshake {
		t.warn("incoming connection failed", hostOf(conn.RemoteAddr()),
			cause{text: "the peer uses TLS, but this node uses plaintext"})
	}
}

// sniffedConn is a connection that inspects the first byte it reads.
type sniffedConn struct {
	net.Conn
	notices *warningLog
	seen    bool // accessed only by the single reader
}

func (o *sniffedConn) Read(p []byte) (int, error) {
	n, err := o.Conn.Read(p)
	if n > 0 && !o.seen {
		o.seen = true
		o.notices.checkFirstByte(o, p[0])
	}
	return n, err
}
