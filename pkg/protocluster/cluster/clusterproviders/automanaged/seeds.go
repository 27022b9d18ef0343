package automanaged

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/dialing"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// dialTimeout is the timeout for dialing a seed, once its name has been looked up.
const dialTimeout = 2 * time.Second

// A JoinError reports that a node could not join a cluster, because it is not a seed
// itself and no seed admitted it.
type JoinError struct {
	Cluster  string        // empty if the seeds were only dialed
	Waited   time.Duration // total time spent trying
	Attempts []Attempt     // the last attempt for each seed
}

// An Attempt is the result of contacting one seed.
type Attempt struct {
	Seed string
	Err  error
}

func (e *JoinError) Error() string {
	var b strings.Builder
	b.WriteString("automanaged: this node is not a seed, and no seed ")
	if e.Cluster == "" {
		b.WriteString("responded")
	} else {
		fmt.Fprintf(&b, "admitted it to cluster %q", e.Cluster)
	}
	fmt.Fprintf(&b, " within %v: ", e.Waited.Round(10*time.Millisecond))
	for _, a := range e.Attempts {
		fmt.Fprintf(&b, "%s: %v; ", a.Seed, a.Err)
	}
	if len(e.Attempts) == 0 {
		b.WriteString("there are no seeds; ")
	}
	b.WriteString("start a member at one of these addresses, correct the list, or add an address of this host with a free port")
	return b.String()
}

// Unwrap returns the errors of all attempts.
func (e *JoinError) Unwrap() []error {
	var errs []error
	for _, a := range e.Attempts {
		errs = append(errs, a.Err)
	}
	return errs
}

// A BindError reports that a node's membership endpoint cannot listen on its configured
// address.
type BindError struct {
	Address string
	Err     error
}

func (e *BindError) Error() string {
	return fmt.Sprintf("automanaged: the membership endpoint cannot listen on %s: %v; choose a free port of this host, or port 0 for any",
		e.Address, e.Err)
}

func (e *BindError) Unwrap() error { return e.Err }

// reach returns nil if the node can listen on a seed, or as soon as a seed responds.
func reach(ctx context.Context, network remote.Network, c Config) error {
	if len(c.Seeds) == 0 {
		return nil
	}
	_, err := toward(ctx, network, c, c.Bind == "")
	return err
}

// toward dials the seeds until one responds, and returns the local address of that
// connection. If listens is true, being able to listen on a seed also counts as success.
func toward(ctx context.Context, network remote.Network, c Config, listens bool) (netip.Addr, error) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, c.JoinTimeout)
	defer cancel()
	for {
		failed := &JoinError{}
		for _, seed := range c.Seeds {
			if !listens {
				break
			}
			if l, err := network.Listen(ctx, seed); err == nil {
				return netip.Addr{}, l.Close()
			}
		}
		for _, seed := range c.Seeds {
			local, err := dial(ctx, network, seed)
			if err == nil {
				return local, nil
			}
			failed.Attempts = append(failed.Attempts, Attempt{seed, err})
		}
		if !background.Sleep(ctx, c.JoinRetry) {
			failed.Waited = time.Since(start)
			return netip.Addr{}, failed
		}
	}
}

// dial connects to one of a seed's addresses, and returns the local address of the connection.
func dial(ctx context.Context, network remote.Network, seed string) (local netip.Addr, err error) {
	if namesOf(network) == nil {
		return dialAddress(ctx, network, seed)
	}
	addresses, err := resolve(ctx, network, seed)
	for _, a := range addresses {
		if local, err = dialAddress(ctx, network, a.String()); err == nil {
			break
		}
	}
	return local, err
}

func dialAddress(ctx context.Context, network remote.Network, address string) (netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := network.Dial(ctx, address)
	if err != nil {
		return netip.Addr{}, err
	}
	defer conn.Close()
	local, err := addrPort(conn.LocalAddr())
	return local.Addr(), err
}

// resolver is an optional interface for a remote.Network that resolves host names itself.
type resolver interface {
	// LookupNetIP returns the addresses of a host, or a [*net.DNSError].
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// namesOf returns the resolver for network, or nil if it has none.
func namesOf(network remote.Network) resolver {
	switch n := network.(type) {
	case resolver:
		return n
	case remote.TCP, *remote.TCP:
		return net.DefaultResolver
	}
	return nil
}

// resolve looks up host:port. If the host has IPv4 addresses, only those are returned,
// because UDP requires all endpoints to use the same IP version.
func resolve(ctx context.Context, network remote.Network, address string) ([]netip.AddrPort, error) {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return nil, err
	}
	ips := make([]netip.Addr, 1)
	if ips[0], err = netip.ParseAddr(host); err != nil {
		names := namesOf(network)
		if names == nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, dialing.Timeout)
		defer cancel()
		if ips, err = names.LookupNetIP(ctx, "ip", host); err != nil {
			return nil, err
		}
	}
	if slices.ContainsFunc(ips, isIPv4) {
		ips = slices.DeleteFunc(ips, func(ip netip.Addr) bool { return !isIPv4(ip) })
	}
	var found []netip.AddrPort
	for _, ip := range ips {
		found = append(found, netip.AddrPortFrom(ip.Unmap(), uint16(port)))
	}
	return found, nil
}

func isIPv4(ip netip.Addr) bool { return ip.Unmap().Is4() }

// addrPort parses the address of a listener or connection.
func addrPort(a net.Addr) (netip.AddrPort, error) {
	p, err := netip.ParseAddrPort(a.String())
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("automanaged: memberlist needs IP addresses, not %q: %w", a, err)
	}
	return netip.AddrPortFrom(p.Addr().Unmap(), p.Port()), nil
}

func isTCP(network remote.Network) bool { return remote.Internal(hooks.Key{}).IsTCP(network) }
