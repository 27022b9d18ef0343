package page

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"
)

// maxConns is the number of connections that Serve handles at a time.
const maxConns = 1024

// minTokenBytes is the minimum length of a token.
const minTokenBytes = 16

// Check reports every problem with serving a dashboard at address (host:port) with the
// given token. Without a token, the address must be a loopback address. A token must be
// at least 16 bytes long.
func Check(address, token string) error {
	var errs []error
	host, port, err := net.SplitHostPort(address)
	switch {
	case err != nil:
		errs = append(errs, fmt.Errorf("dashboard: invalid address %q; use host:port, such as 127.0.0.1:8080", address))
	case token == "" && !localHost(host):
		errs = append(errs, fmt.Errorf("dashboard: %s is reachable from other machines, which requires a token; "+
			"set a token, or listen on 127.0.0.1:%s", address, port))
	}
	if token != "" && len(token) < minTokenBytes {
		errs = append(errs, fmt.Errorf("dashboard: a token of %d bytes is too short; use at least %d, for example "+
			"from openssl rand -hex 16",
			len(token), minTokenBytes))
	}
	return errors.Join(errs...)
}

// Listen validates address with [Check] and returns a listener for [Page.Serve]. Port 0
// selects a free port.
func (p *Page) Listen(ctx context.Context, address string) (net.Listener, error) {
	if err := Check(address, p.config.Token); err != nil {
		return nil, err
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("dashboard: %w; is the port in use?", err)
	}
	return l, nil
}

// Serve calls [Page.Run] and serves the dashboard on l until ctx is done or l fails. It
// then closes l and gives open requests up to five seconds to finish.
func (p *Page) Serve(ctx context.Context, l net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	server := &http.Server{
		Handler: p, MaxHeaderBytes: 16 << 10, ReadHeaderTimeout: writeTimeout, ReadTimeout: 2 * writeTimeout, IdleTimeout: time.Minute,
		WriteTimeout: time.Minute, // the event stream extends this before each write
	}
	failed := make(chan error, 1)
	go func() {
		failed <- server.Serve(netutil.LimitListener(l, maxConns))
		cancel()
	}()
	err := p.Run(ctx) // the event streams end when Run returns
	ending, stop := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer stop()
	if server.Shutdown(ending) != nil {
		err = errors.Join(err, server.Close()) // a client has stopped reading
	}
	if fault := <-failed; !errors.Is(fault, http.ErrServerClosed) {
		err = errors.Join(err, fmt.Errorf("dashboard: %w", fault))
	}
	return err
}
