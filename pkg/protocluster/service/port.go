package service

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"syscall"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// An HTTP port keeps up to maxExcess connections open to refuse their requests. Each gets maxExcessTime, or minExcessTime in a flood.
const (
	maxExcess                    = 64
	minExcessTime, maxExcessTime = 50 * time.Millisecond, 2 * time.Second
)

func listenTCP(ctx context.Context, address string) (net.Listener, error) {
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}

// A port is the listener of -api or -gateway. It keeps accepting when the pool is full, so that no caller hangs.
type port struct {
	net.Listener

	node    *cluster.Cluster
	pool    *pool
	answers bool // its server uses watchConnections and refuseExcess; otherwise a connection without a permit is just closed

	excess []*connection // the latest ones without a permit, oldest first; only Accept uses it
}

// A connection belongs to a port.
type connection struct {
	net.Conn

	port     *port
	isExcess bool // it has no permit in the pool
	accepted time.Time
	done     chan struct{} // of an excess connection; closed with it

	// The pool's mutex guards these.
	closed    bool
	place     *list.Element // among the idle ones, or nil
	idleSince time.Time
}

func (p *port) Accept() (net.Conn, error) {
	for counts := &inspect.Of(p.node).Gateways; ; {
		conn, err := p.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if p.pool.take(!p.answers) {
			counts.Connections.Add(1)
			return &connection{Conn: conn, port: p}, nil
		}
		if counts.Refuse(inspect.ConnectionLimit) {
			p.node.System().Logger().Warn("refusing connections past the limit; add members, or raise "+p.pool.advice,
				"address", p.Addr().String(), "open", counts.Connections.Load())
		}
		if p.answers {
			return p.addExcess(conn), nil
		}
		_ = conn.Close() // a gRPC client reports this as Unavailable
	}
}

// addExcess returns a connection whose requests are refused. If there are too many, it first closes the oldest.
func (p *port) addExcess(conn net.Conn) *connection {
	if len(p.excess) == maxExcess {
		select {
		case <-p.excess[0].done:
		case <-time.After(minExcessTime - time.Since(p.excess[0].accepted)):
			_ = p.excess[0].Close()
		}
		p.excess = p.excess[1:]
	}
	c := &connection{Conn: conn, port: p, isExcess: true, accepted: time.Now(), done: make(chan struct{})}
	p.excess = append(p.excess, c)
	time.AfterFunc(maxExcessTime, func() { _ = c.Close() })
	return c
}

// Close frees the connection's permit. It may be called more than once.
func (c *connection) Close() error {
	err, pool := c.Conn.Close(), c.port.pool
	pool.mu.Lock()
	defer pool.mu.Unlock()
	pool.setIdle(c, false)
	switch {
	case c.closed:
	case c.isExcess:
		close(c.done)
	default:
		pool.count(!c.port.answers, -1)
		inspect.Of(c.port.node).Gateways.Connections.Add(-1)
	}
	c.closed = true
	return err
}

// CloseWrite lets the HTTP server finish a response before it closes a connection with an unread request.
func (c *connection) CloseWrite() error {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		return tcp.CloseWrite()
	}
	return errors.ErrUnsupported
}

// SyscallConn lets the gateway set options of the socket.
func (c *connection) SyscallConn() (syscall.RawConn, error) {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		return tcp.SyscallConn()
	}
	return nil, errors.ErrUnsupported
}

func connectionOf(conn net.Conn) *connection {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	return conn.(*connection)
}

type excessKey struct{}

// watchConnections makes the server of a port report its idle connections, and mark the requests of those without a permit.
func watchConnections(server *http.Server) {
	base := server.ConnContext
	server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		ctx = base(ctx, conn)
		if connectionOf(conn).isExcess {
			return context.WithValue(ctx, excessKey{}, true)
		}
		return ctx
	}
	next := server.ConnState
	server.ConnState = func(conn net.Conn, state http.ConnState) {
		next(conn, state)
		c := connectionOf(conn)
		c.port.pool.mu.Lock()
		defer c.port.pool.mu.Unlock()
		c.port.pool.setIdle(c, state == http.StateIdle)
	}
}

// An originPolicy is the handler of package gateway, which knows the origins that may call the port.
type originPolicy interface {
	AllowOrigin(w http.ResponseWriter, r *http.Request) (answered bool)
}

// refuseExcess wraps next so that it refuses the requests of connections that are past the limit. The policy may be nil.
func refuseExcess(next http.Handler, policy originPolicy) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Context().Value(excessKey{}) == nil {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Connection", "close")
		if policy != nil && policy.AllowOrigin(w, r) { // a browser hides the status of a failed preflight request
			return
		}
		for name, value := range map[string]string{"Content-Type": "application/json", "Retry-After": "1",
			"Grain-Outcome": "not-executed", "Cache-Control": "no-store"} {
			w.Header().Set(name, value)
		}
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"code":"unavailable","message":"member: too many connections; retry with backoff"}`+"\n")
	})
}
