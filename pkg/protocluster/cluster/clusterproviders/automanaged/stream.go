package automanaged

import (
	"net"
	"sync"
)

// A stream is a connection that Shutdown closes.
type stream struct {
	net.Conn
	t    *transport
	once sync.Once
}

// track wraps conn in a stream. If there are too many connections or the transport has
// shut down, it closes conn and returns nil.
func (t *transport) track(conn net.Conn) *stream {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conns == nil || len(t.conns) >= maxConns {
		_ = conn.Close()
		return nil
	}
	s := &stream{Conn: conn, t: t}
	t.conns[s] = true
	t.users.Add(1)
	return s
}

// Write implements [net.Conn]. It closes the stream on error, because memberlist leaks a
// connection whose first write fails.
func (s *stream) Write(p []byte) (int, error) {
	n, err := s.Conn.Write(p)
	if err != nil {
		_ = s.Close()
	}
	return n, err
}

// Close implements [net.Conn].
func (s *stream) Close() error {
	err := s.Conn.Close()
	s.once.Do(func() {
		s.t.mu.Lock()
		delete(s.t.conns, s)
		s.t.mu.Unlock()
		s.t.users.Done()
	})
	return err
}
