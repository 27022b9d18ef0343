//go:build !noeffects

package service

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/protocluster/workshop/benchmarks/internal/latency"
)

// distant returns the PostgreSQL store s with 2 ms added to each round trip.
func distant(s store) store {
	open := s.open
	s.name, s.title = s.name+"-2ms", s.title+" 2 ms away"
	s.connections = callers // with fewer, the pool would limit the contenders that don't batch
	s.open = func(ctx context.Context) (string, func() error, error) {
		place, release, err := open(ctx)
		if err != nil {
			return "", nil, err
		}
		place, stop, err := delay(ctx, place, 2*time.Millisecond)
		if err != nil {
			return "", nil, errors.Join(err, release())
		}
		return place, func() error { return errors.Join(stop(), release()) }, nil
	}
	return s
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
