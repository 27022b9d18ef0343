package program

import (
	"context"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"
)

// maxConns is the number of connections that each listener serves at a time.
// Further connections wait in the kernel's backlog.
const maxConns = 1024

// Listen returns a TCP listener that serves at most maxConns connections.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return netutil.LimitListener(listener, maxConns), nil
}

// NewHTTPServer returns a server that limits the size and duration of requests.
func NewHTTPServer(handler http.Handler) *http.Server {
	return &http.Server{
		Handler:           http.MaxBytesHandler(handler, 1<<20),
		MaxHeaderBytes:    16 << 10,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       30 * time.Second,
		WriteTimeout:      30 * time.Second, // pprof extends this for long profiles
		IdleTimeout:       2 * time.Minute,
	}
}
