package remote

import (
	"context"
	"net"
)

// A Network provides a node's connections. The default is [TCP], and tests can use a
// simulated network. Addresses have the form host:port. Implementations must be safe for
// concurrent use.
type Network interface {
	// Listen listens on address. Port 0 picks a free port, which the listener's Addr
	// method reports.
	Listen(ctx context.Context, address string) (net.Listener, error)
	// Dial connects to address. It fails if ctx is done first.
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// TCP is the [Network] that uses the operating system's TCP stack.
type TCP struct{}

// isTCP reports whether n is [TCP] itself, rather than a wrapper or a simulation.
func isTCP(n Network) bool {
	switch n.(type) {
	case TCP, *TCP:
		return true
	}
	return false
}

// Listen listens on a TCP address.
func (TCP) Listen(ctx context.Context, address string) (net.Listener, error) {
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}

// Dial connects to a TCP address. It looks up a host name with the settings of
// [net.DefaultResolver].
func (TCP) Dial(ctx context.Context, address string) (net.Conn, error) {
	// A Resolver shares one lookup among concurrent dials. A query that was lost in a
	// partition would then fail new dials for seconds after the partition has healed.
	own := new(net.Resolver)
	if r := net.DefaultResolver; r != nil {
		own.PreferGo = r.PreferGo
		own.StrictErrors = r.StrictErrors
		own.Dial = r.Dial
	}
	return (&net.Dialer{Resolver: own}).DialContext(ctx, "tcp", address)
}
