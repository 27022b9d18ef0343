// Package database starts the PostgreSQL servers of the workloads, and can make one appear to be farther away.
//
// A distant server has the goroutines of a [latency.Proxy]. Close stops them.
package database

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/protocluster/workshop/benchmarks/internal/latency"
	"github.com/protocluster/workshop/internal/pgserver"
	"github.com/protocluster/workshop/internal/servers"
)

// Available reports whether PostgreSQL is installed.
func Available() bool {
	_, err := servers.FindPostgres()
	return err == nil
}

// Config describes a server. The zero value is a local server with PostgreSQL's default settings.
type Config struct {
	Delay    time.Duration // added to each round trip
	Settings []string      // lines of postgresql.conf
}

// Connections returns the size of a baseline's pool. With a distant server, a smaller pool would limit the contenders
// that don't batch.
func (c Config) Connections() int {
	if c.Delay > 0 {
		return 64
	}
	return 32
}

// A Server is a running PostgreSQL server with an empty database.
type Server struct {
	Place  string // the connection string for contenders
	Direct string // a connection string without the delay

	server    *pgserver.Server
	stopProxy func() error // nil without a delay
}

// Start starts a server. The caller must call Close.
func Start(ctx context.Context, c Config) (*Server, error) {
	binary, err := servers.FindPostgres()
	if err != nil {
		return nil, err
	}
	server, err := pgserver.New(ctx, binary, c.Settings...)
	if err != nil {
		return nil, err
	}
	s := &Server{Place: server.Place(), Direct: server.Place(), server: server}
	if err = server.Start(ctx); err == nil && c.Delay > 0 {
		s.Place, s.stopProxy, err = delay(ctx, s.Direct, c.Delay)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close stops the server and deletes its files.
func (s *Server) Close() (err error) {
	if s.stopProxy != nil {
		err = s.stopProxy()
	}
	return errors.Join(err, s.server.Remove())
}

// delay starts a proxy for the server at place, and returns the proxy's connection string. Like
// the server, the proxy listens on a Unix socket in a private directory.
func delay(ctx context.Context, place string, by time.Duration) (proxied string, stop func() error, err error) {
	config, err := pgconn.ParseConfig(place)
	if err != nil {
		return "", nil, err
	}
	dir, err := os.MkdirTemp("", "pg")
	if err != nil {
		return "", nil, err
	}
	network, socket := pgconn.NetworkAddress(config.Host, config.Port)
	listener, err := new(net.ListenConfig).Listen(ctx, network, filepath.Join(dir, filepath.Base(socket)))
	if err != nil {
		return "", nil, errors.Join(err, os.RemoveAll(dir))
	}
	dial := func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, network, socket) }
	proxy := latency.Start(ctx, listener, dial, by)
	return place + " host=" + dir, func() error { return errors.Join(proxy.Close(), os.RemoveAll(dir)) }, nil
}
