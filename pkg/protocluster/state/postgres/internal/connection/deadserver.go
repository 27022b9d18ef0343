package connection

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// This file keeps a silent server, one that has vanished without closing its connections, from blocking a pool. It shortens pgx's
// timeouts, and discards dead connections at once.

const (
	// silenceTimeout is how long a server may take to respond before the store looks for another.
	silenceTimeout = 2 * time.Second
	// onlyHostTimeout bounds an attempt to connect if there is no other host to try.
	onlyHostTimeout = 5 * time.Second
	// pingAfter is how long a connection may be idle before it is tested. It is pgx's default.
	pingAfter = time.Second
)

// setTimeouts keeps a silent server from occupying the slots of a pool. By default, pgx waits two
// minutes to connect, and 15 seconds to close a connection whose ping has timed out.
func setTimeouts(c *pgxpool.Config) {
	c.ConnConfig.ConnectTimeout = cmp.Or(c.ConnConfig.ConnectTimeout, connectTimeout(c.ConnConfig))
	timeout := cmp.Or(c.PingTimeout, silenceTimeout)
	c.ShouldPing = func(ctx context.Context, p pgxpool.ShouldPingParams) bool {
		if p.IdleDuration <= pingAfter {
			return false
		}
		if ctx.Value(handlesClosedConnKey{}) == nil {
			return true // the caller is not acquire, so leave the ping to pgx
		}

		// Ping here, because pgx would wait for a silent server when it closes the connection.
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if p.Conn.Ping(ctx) != nil {
			_ = p.Conn.Close(ctx) // acquire discards it
		}
		return false
	}
}

// connectTimeout returns the default timeout for connecting to each of c's hosts.
func connectTimeout(c *pgx.ConnConfig) time.Duration {
	for _, other := range c.Fallbacks {
		if other.Host != c.Host || other.Port != c.Port {
			return silenceTimeout
		}
	}
	return onlyHostTimeout
}

// WarnOfWaits logs a warning if a pool has the defaults that setTimeouts replaces.
func WarnOfWaits(ctx context.Context, c *pgxpool.Config) {
	defaultPing := c.PingTimeout == 0 && c.ShouldPing == nil
	if c.ConnConfig.ConnectTimeout == 0 || defaultPing {
		slog.WarnContext(ctx, "postgres: the pool will be slow to recover from a failover; "+
			"add connect_timeout=2 and pool_ping_timeout=1s to its URL")
	}
}

// handlesClosedConnKey is the context key that marks a caller that can handle a closed connection.
type handlesClosedConnKey struct{}

// acquire returns an open connection from pool.
func acquire(ctx context.Context, pool *pgxpool.Pool) (*pgxpool.Conn, error) {
	ctx = context.WithValue(ctx, handlesClosedConnKey{}, true)
	for {
		conn, err := pool.Acquire(ctx)
		if err != nil || !conn.Conn().IsClosed() {
			return conn, err
		}
		discard(ctx, pool, conn)
		if ctx.Err() == nil {
			pool.Reset() // the other connections lead to the same server
		}
	}
}

// discard closes conn and frees its slot at once. The pool would first wait up to 15 seconds for a
// silent server.
func discard(ctx context.Context, pool *pgxpool.Pool, conn *pgxpool.Conn) {
	hijacked := conn.Hijack()
	config := pool.Config()
	if tracer, ok := config.ConnConfig.Tracer.(pgxpool.ReleaseTracer); ok {
		tracer.TraceRelease(pool, pgxpool.TraceReleaseData{Conn: hijacked})
	}
	if config.BeforeClose != nil {
		config.BeforeClose(hijacked)
	}
	_ = hijacked.Close(ctx) // the socket is closed either way
}

// A sparePool stands in for an application's pool that has no connect timeout, while that pool waits
// for a silent server. Its attempts to connect cannot be canceled.
type sparePool struct {
	mu     sync.Mutex
	pool   *pgxpool.Pool // nil until it is first needed
	inUse  bool          // implies that pool is not nil
	closed bool
}

// choose returns the spare pool while main is stuck, and otherwise main.
func (s *sparePool) choose(main *pgxpool.Pool) *pgxpool.Pool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inUse && main.Stat().ConstructingConns() > 0 {
		return s.pool
	}
	s.inUse = false
	return main
}

// takeOverIfStuck takes over from main if it is stuck. Call it after a long wait for a connection has failed with err.
func (s *sparePool) takeOverIfStuck(ctx context.Context, main *pgxpool.Pool, err error) {
	config := main.Config()
	stuck := errors.Is(err, context.DeadlineExceeded) && config.ConnConfig.ConnectTimeout == 0 && main.Stat().ConstructingConns() > 0
	s.mu.Lock()
	defer s.mu.Unlock()
	if !stuck || s.closed {
		return
	}
	if s.pool == nil {
		setTimeouts(config)
		config.MinConns = 0
		config.MinIdleConns = 0
		config.MaxConnIdleTime = time.Minute
		s.pool, _ = pgxpool.NewWithConfig(context.WithoutCancel(ctx), config) // main was created from the same configuration
	}
	s.inUse = s.pool != nil
}

func (s *sparePool) close() {
	s.mu.Lock()
	pool := s.pool
	s.inUse = false
	s.closed = true
	s.mu.Unlock()
	if pool != nil {
		pool.Close()
	}
}
