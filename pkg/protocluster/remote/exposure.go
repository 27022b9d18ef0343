package remote

import (
	"context"
	"fmt"
	"net"
	"strconv"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
)

// WithInsecure lets the node open unprotected ports that other machines can reach. Anyone who can connect to them can then call
// every actor, including the internal methods of grains, so use it only on a network that you trust.
//
// By default, a node refuses to start if it would listen on an address other than loopback without [WithTLS], or gossip there without
// a secret key. In a service, the option is the same as the flag -insecure, which also covers the ports -api and -gateway.
func WithInsecure() Option { return func(c *Config) { c.Insecure = true } }

// address returns the host:port to listen on.
func (c *Config) address() string { return net.JoinHostPort(c.Host, strconv.Itoa(c.Port)) }

// mayExpose reports whether the node may listen where other machines can reach it.
func (c *Config) mayExpose() bool { return c.TLS != nil || c.Insecure }

// listen opens the node's port, unless it would be exposed without protection.
func (c *Config) listen(ctx context.Context) (net.Listener, error) {
	if isTCP(c.Network) && !c.mayExpose() && !exposure.IsLoopbackHost(c.Host) {
		return nil, c.exposedError()
	}

	l, err := c.Network.Listen(ctx, c.address())
	if err != nil {
		return nil, fmt.Errorf("remote: %w; check that the port is free and that the host is this machine", err)
	}

	// Only its listener shows whether another Network is simulated. It has accepted no connection yet.
	if !c.mayExpose() && exposure.IsExposed(l) {
		_ = l.Close()
		return nil, c.exposedError()
	}
	return l, nil
}

func (c *Config) exposedError() error {
	return fmt.Errorf("remote: %s is not a loopback address, and anyone who can reach it could call every actor; "+
		"enable TLS with remote.WithTLS, %s", c.address(), exposure.OptOut)
}
