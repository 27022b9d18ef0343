package link

import (
	"net"

	"google.golang.org/grpc/credentials"
)

// plaintextCreds are the credentials of a listener without TLS. They log a warning if a peer attempts a TLS handshake, because that
// misconfiguration would otherwise show only as connections that close at once.
type plaintextCreds struct {
	credentials.TransportCredentials
	warnings *warningLog
}

// ServerHandshake checks the connection's first byte. It peeks at it where it can, and otherwise wraps the connection.
func (p plaintextCreds) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if first, ok := peek(conn); ok {
		p.warnings.checkFirstByte(conn, first)
		return p.TransportCredentials.ServerHandshake(conn)
	}
	return p.TransportCredentials.ServerHandshake(&sniffedConn{Conn: conn, warnings: p.warnings})
}

const tlsHandshake = 22 // the type of the first record on a TLS connection

// checkFirstByte logs a warning if the first byte of a plaintext connection starts a TLS
// handshake.
func (wl *warningLog) checkFirstByte(conn net.Conn, first byte) {
	if first == tlsHandshake {
		wl.warn("incoming connection failed", hostOf(conn.RemoteAddr()),
			diagnosis{text: "the peer uses TLS, but this node uses plaintext"})
	}
}

// A sniffedConn is a connection that checks the first byte that it reads.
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
