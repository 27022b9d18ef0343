package automanaged_test

import (
	"context"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// named is a network whose host names resolve only after a delay.
type named struct {
	*testkit.Host

	names map[string]string
	from  time.Time
	takes time.Duration // the duration of each lookup
}

func (n named) LookupNetIP(ctx context.Context, _, host string) ([]netip.Addr, error) {
	if !background.Sleep(ctx, n.takes) {
		return nil, &net.DNSError{Err: "i/o timeout", Name: host, IsTimeout: true}
	}
	if ip := n.names[host]; ip != "" && !time.Now().Before(n.from) {
		return []netip.Addr{netip.MustParseAddr(ip)}, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
}

func (n named) numbered(ctx context.Context, address string) (string, error) {
	host, port, err := net.SplitHostPort(address)
	if _, parsed := netip.ParseAddr(host); parsed == nil || err != nil {
		return address, err
	}
	ips, err := n.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(ips[0].String(), port), nil
}

func (n named) Dial(ctx context.Context, address string) (net.Conn, error) {
	address, err := n.numbered(ctx, address)
	if err != nil {
		return nil, err
	}
	return n.Host.Dial(ctx, address)
}

func (n named) Listen(ctx context.Context, address string) (net.Listener, error) {
	address, err := n.numbered(ctx, address)
	if err != nil {
		return nil, err
	}
	return n.Host.Listen(ctx, address)
}

// If a host's DNS name appears only after the program has started, the first node still
// listens on its seed, and the others find it there.
func TestJoin_DelayedDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		names := map[string]string{"first": host(1), "second": host(2)}
		var nodes []*node
		for i, name := range []string{"first", "second"} {
			provider := automanaged.New("first:6330", "absent:6330")
			at := named{network.Host(host(i + 1)), names, time.Now().Add(3 * time.Second), 0}
			if i == 0 { // the second node has no seed to contact yet
				checked := make(chan error, 1)
				go func() { checked <- provider.Check(t.Context(), at) }()
				if err := <-checked; err != nil {
					t.Errorf("Check = %v", err)
				}
				at.from = time.Now().Add(3 * time.Second)
			}
			nodes = append(nodes, run(t, provider, at, name+":8090"))
		}
		allSee(t, nodes...)
	})
}

func TestJoin_SlowDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := testkit.NewNetwork()
		var nodes []*node
		for i := range 2 {
			provider := automanaged.New("first:6330")
			at := named{Host: network.Host(host(i + 1)), names: map[string]string{"first": host(1)}, takes: 2200 * time.Millisecond}
			if err := provider.Check(t.Context(), at); err != nil {
				t.Errorf("Check = %v", err)
			}
			nodes = append(nodes, run(t, provider, at, host(i+1)+":8090"))
			testkit.Advance(10 * time.Second)
		}
		allSee(t, nodes...)
	})
}
