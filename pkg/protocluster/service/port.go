package service

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

const (
	// spareConnections is how many a port admits beyond one for each call and two for each stream, whose page also makes calls.
	spareConnections = 1024
	// An HTTP port answers up to maxExcess connections at a time that are past its limit, and closes each within excessTimeout.
	maxExcess, excessTimeout = 64, 2 * time.Second
	// minIdle is how long a connection must have been idle to be closed for a new one. A busier one may have a request on its way.
	minIdle = time.Second
)

func listenTCP(ctx context.Context, address string) (net.Listener, error) {
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}

// A port is the listener of -api or -gateway. It keeps accepting when it is full, so that no caller hangs. A new connection then
// replaces the one that has been idle the longest, or else is refused.
type port struct {
	net.Listener

	node   *cluster.Cluster
	max    int64
	files  *fileBudget
	excess chan struct{} // has an element for each connection that is being refused; nil if they are just closed

	mu   sync.Mutex
	open int64     // without the excess
	idle list.List // of *connection, longest idle first
}

// newPort limits the connections of listener. If answers is true, its server must use markExcess, refuseExcess and trackIdle.
func (c *gatewayConfig) newPort(listener net.Listener, node *cluster.Cluster, answers bool) *port {
	l := c.limits()
	p := &port{Listener: listener, node: node, files: c.files, max: int64(l.MaxCalls) + 2*int64(l.MaxStreams) + spareConnections}
	if answers {
		p.excess = make(chan struct{}, maxExcess)
	}
	return p
}

// A connection belongs to a port.
type connection struct {
	net.Conn

	port     *port
	isExcess bool

	// port.mu guards these.
	closed    bool
	place     *list.Element // in port.idle, or nil
	idleSince time.Time
}

func (p *port) Accept() (net.Conn, error) {
	for {
		conn, err := p.Listener.Accept()
		if err != nil {
			return nil, err
		}
		c := &connection{Conn: conn, port: p}
		if p.admit() || p.closeIdle() && p.admit() {
			return c, nil
		}
		if inspect.Of(p.node).Gateways.Refuse(inspect.ConnectionLimit) {
			p.warn()
		}
		if p.excess == nil { // a gRPC client reports this as Unavailable
			_ = conn.Close()
			continue
		}
		p.excess <- struct{}{}
		c.isExcess = true
		time.AfterFunc(excessTimeout, func() { _ = c.Close() })
		return c, nil
	}
}

// admit counts a new connection if there is room for it.
func (p *port) admit() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.files.used.Add(1) > p.files.max || p.open >= p.max {
		p.files.used.Add(-1)
		return false
	}
	p.open++
	inspect.Of(p.node).Gateways.Connections.Add(1)
	return true
}

// closeIdle closes the connection that has been idle the longest, and reports whether there was one.
func (p *port) closeIdle() bool {
	var oldest *connection
	p.mu.Lock()
	if e := p.idle.Front(); e != nil && time.Since(e.Value.(*connection).idleSince) >= minIdle {
		oldest = e.Value.(*connection)
	}
	p.mu.Unlock()
	return oldest != nil && oldest.Close() == nil
}

func (p *port) warn() {
	raise := "-gateway-max-streams or -gateway-max-calls"
	if p.files.used.Load() >= p.files.max {
		raise = "the limit on open files (ulimit -n, or LimitNOFILE with systemd)"
	}
	p.node.System().Logger().Warn("refusing connections past the limit; add members, or raise "+raise,
		"address", p.Addr().String(), "open", p.files.used.Load())
}

// Close frees the connection's place. It may be called more than once.
func (c *connection) Close() error {
	err, p := c.Conn.Close(), c.port
	p.mu.Lock()
	defer p.mu.Unlock()
	c.setIdle(false)
	switch {
	case c.closed:
	case c.isExcess:
		<-p.excess
	default:
		p.open--
		p.files.used.Add(-1)
		inspect.Of(p.node).Gateways.Connections.Add(-1)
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

// setIdle must be called with c.port.mu held.
func (c *connection) setIdle(idle bool) {
	if c.place != nil {
		c.port.idle.Remove(c.place)
		c.place = nil
	}
	if idle && !c.closed && !c.isExcess {
		c.place, c.idleSince = c.port.idle.PushBack(c), time.Now()
	}
}

func connectionOf(conn net.Conn) *connection {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	return conn.(*connection)
}

// trackIdle is the ConnState of a port's server.
func trackIdle(conn net.Conn, state http.ConnState) {
	c := connectionOf(conn)
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	c.setIdle(state == http.StateIdle)
}

type excessKey struct{}

// markExcess is the ConnContext of a port's server.
func markExcess(ctx context.Context, conn net.Conn) context.Context {
	if connectionOf(conn).isExcess {
		return context.WithValue(ctx, excessKey{}, true)
	}
	return ctx
}

// refuseExcess wraps next so that it refuses the requests of connections that are past the limit.
func refuseExcess(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Context().Value(excessKey{}) == nil {
			next.ServeHTTP(w, r)
			return
		}
		for name, value := range map[string]string{"Content-Type": "application/json", "Connection": "close", "Retry-After": "1",
			"Grain-Outcome": "not-executed", "Cache-Control": "no-store"} {
			w.Header().Set(name, value)
		}
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"code":"unavailable","message":"member: too many connections; retry with backoff"}`+"\n")
	})
}
