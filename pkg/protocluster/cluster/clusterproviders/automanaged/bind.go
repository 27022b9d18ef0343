package automanaged

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// bind opens the node's membership endpoint. It uses the configured address if there is
// one, otherwise the first seed that is free on this host, otherwise any free port.
func (s *session) bind(ctx context.Context) (*transport, error) {
	place := s.config.Bind
	if s.provider.lease != nil {
		place = s.provider.lease()
	}
	if place != "" {
		t, err := s.listen(ctx, place)
		if err != nil {
			return nil, bindError(place, err)
		}
		return s.reachable(ctx, t)
	}
	if !s.node.Client() {
		t, err := s.listenOnSeed(ctx)
		if err != nil {
			return nil, err
		}
		if t != nil {
			return s.reachable(ctx, t)
		}
	}
	host, err := s.host(ctx)
	if err != nil {
		return nil, err
	}
	t, err := s.listen(ctx, net.JoinHostPort(host.String(), "0"))
	if err != nil && !errors.Is(err, errExposed) && !s.node.Client() {
		t, err = s.listen(ctx, ":0") // host is not a local address, as happens behind NAT
	}
	if err != nil {
		return nil, bindError(host.String(), err)
	}
	return s.reachable(ctx, t)
}

// listenOnSeed listens on the first seed that is free on this host, and returns nil if
// there is none. A seed whose name does not resolve yet may turn out to be this host, so
// listenOnSeed retries until JoinTimeout unless another seed responds. Its only error is errExposed.
func (s *session) listenOnSeed(ctx context.Context) (*transport, error) {
	for begin := time.Now(); ; {
		var unknown, known []string
		for _, seed := range s.config.Seeds {
			addresses, err := resolve(ctx, s.node.Network(), seed)
			for _, a := range addresses {
				// This fails if the port is in use or the address belongs to another
				// host.
				if t, err := s.listen(ctx, a.String()); err == nil || errors.Is(err, errExposed) {
					return t, err
				}
			}
			if err != nil {
				unknown = append(unknown, seed)
			} else {
				known = append(known, seed)
			}
		}
		answers := func(seed string) bool {
			_, err := dial(ctx, s.node.Network(), seed)
			return err == nil
		}
		if len(unknown) == 0 || time.Since(begin) >= s.config.JoinTimeout ||
			slices.ContainsFunc(known, answers) || !background.Sleep(ctx, s.config.JoinRetry/4) {
			return nil, nil
		}
	}
}

// host returns the address at which other nodes can reach this machine. For a member,
// that is the host of its remote address. A client has no remote address, so it uses the
// local address of a connection to a seed.
func (s *session) host(ctx context.Context) (netip.Addr, error) {
	if s.node.Client() {
		return toward(ctx, s.node.Network(), s.config, false)
	}
	addresses, err := s.resolve(ctx, s.self.Address)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("automanaged: cannot resolve the node's address %s; set Bind to the address for gossip: %w",
			s.self.Address, err)
	}
	return addresses[0].Addr(), nil
}

// reachable sets the address that t advertises to other nodes.
func (s *session) reachable(ctx context.Context, t *transport) (*transport, error) {
	var err error
	switch advertise := s.config.Advertise; {
	case advertise != "":
		var addresses []netip.AddrPort
		if addresses, err = s.resolve(ctx, advertise); err == nil {
			t.advertise = addresses[0]
		}
	case t.advertise.Addr().IsUnspecified():
		var host netip.Addr
		if host, err = s.host(ctx); err == nil && host.IsUnspecified() {
			err = errors.New("neither Bind nor the node's address names a specific host")
		}
		t.advertise = netip.AddrPortFrom(host, t.advertise.Port())
	}
	if err != nil {
		_ = t.Shutdown() // never fails
		return nil, fmt.Errorf("automanaged: set Advertise to this machine's address and port %d: %w", t.advertise.Port(), err)
	}
	return t, nil
}

// resolve looks up an address of this host. The DNS record may not exist yet, so resolve
// retries until JoinTimeout.
func (s *session) resolve(ctx context.Context, address string) ([]netip.AddrPort, error) {
	for begin := time.Now(); ; {
		found, err := resolve(ctx, s.node.Network(), address)
		_, unknown := errors.AsType[*net.DNSError](err)
		if !unknown || time.Since(begin) >= s.config.JoinTimeout || !background.Sleep(ctx, s.config.JoinRetry/4) {
			return found, err
		}
	}
}
