package main

import (
	"context"
	"errors"
	"flag"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"
)

// limitsConfig holds the flags that bound the memory used by activations.
type limitsConfig struct {
	idleTimeout      time.Duration
	maxActive        int
	maxIdentityBytes int
}

func (c *limitsConfig) flags(flags *flag.FlagSet) {
	flags.DurationVar(&c.idleTimeout, "idle-timeout", 0,
		"deactivate a virtual actor after this `duration` without a message; 0 means never")
	flags.IntVar(&c.maxActive, "max-active", 0, "maximum `number` of activations of each kind on this member, beyond which"+
		" the least recently used is deactivated; 0 means no limit")
	flags.IntVar(&c.maxIdentityBytes, "max-identity-bytes", 1024, "maximum length of an identity and its kind, in `bytes`")
}

func (c *limitsConfig) check() error {
	if c.idleTimeout < 0 || c.maxActive < 0 || c.maxIdentityBytes < 0 {
		return errors.New("member: -idle-timeout, -max-active and -max-identity-bytes must not be negative")
	}
	return nil
}

// maxConns is the number of connections that each listener serves at a time.
// Further connections wait in the kernel's backlog.
const maxConns = 1024

// listen returns a TCP listener that serves at most maxConns connections.
func listen(ctx context.Context, address string) (net.Listener, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return netutil.LimitListener(listener, maxConns), nil
}

// newHTTPServer returns a server that limits the size and duration of requests.
func newHTTPServer(handler http.Handler) *http.Server {
	return &http.Server{
		Handler:           http.MaxBytesHandler(handler, 1<<20),
		MaxHeaderBytes:    16 << 10,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       30 * time.Second,
		WriteTimeout:      30 * time.Second, // pprof extends this for long profiles
		IdleTimeout:       2 * time.Minute,
	}
}
