package testkit

import (
	"net"
	"strconv"
	"sync"
)

// A listener is a Host's net.Listener. It is guarded by the network's mutex.
type listener struct {
	host    *Host
	addr    addr
	changed *sync.Cond
	backlog []*conn
	closed  bool
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	l.changed.L.Lock()
	defer l.changed.L.Unlock()
	for !l.closed && (len(l.backlog) == 0 || l.host.machine.paused) {
		l.changed.Wait()
	}
	if l.closed {
		return nil, fault("accept", l.addr.String(), net.ErrClosed)
	}
	c := l.backlog[0]
	l.backlog = l.backlog[1:]
	return c, nil
}

// Close implements net.Listener. It resets the connections that have not been accepted.
func (l *listener) Close() error {
	l.changed.L.Lock()
	defer l.changed.L.Unlock()
	if l.closed {
		return fault("close", l.addr.String(), net.ErrClosed)
	}
	l.end()
	return nil
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) end() {
	l.closed = true
	delete(l.host.listeners, l)
	delete(l.host.machine.listeners, l.addr.port)
	for _, c := range l.backlog {
		c.abort()
	}
	l.changed.Broadcast()
}

// addr implements net.Addr with a host name and a port.
type addr struct {
	name string
	port int
}

func (addr) Network() string { return "sim" }

func (a addr) String() string { return net.JoinHostPort(a.name, strconv.Itoa(a.port)) }
