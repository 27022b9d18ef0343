package link

import (
	"errors"
	"net"
	"sync"
	"time"
)

// A listener wraps the node's net.Listener, so that the node can stop promptly. A gRPC server that is stopping closes only established
// connections, and waits for those that are still in their handshakes to time out. The listener therefore remembers the connections
// that it has accepted recently, and Endpoint.Close calls closeRecent to end them.
//
// It also logs the errors of Accept, such as a lack of file descriptors.
type listener struct {
	net.Listener
	warnings      *warningLog
	handshakeTime time.Duration // the longest that a handshake can last, including its rejection

	mu     sync.Mutex
	recent []acceptedConn // oldest first; includes every connection that may still be in its handshake
	closed bool           // closeRecent has been called
}

type acceptedConn struct {
	conn net.Conn
	at   time.Time
}

// Accept implements net.Listener.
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
		l.recent[0] = acceptedConn{} // lets the connection be garbage collected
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
