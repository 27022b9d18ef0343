package automanaged

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// DefaultSeed is the seed used when a [Config] sets neither Seeds nor Bind. The first
// node on a machine listens there, and later nodes on the same machine connect to it. It
// does not work across machines.
const DefaultSeed = "127.0.0.1:6330"

// Config sets the addresses of the membership endpoints and the speed of failure
// detection. A zero field selects the default.
type Config struct {
	// Seeds lists the membership endpoints, as host:port, that a node contacts to find
	// the cluster. A node listens on the first seed that is free on its own host. The
	// default is [DefaultSeed]. If Bind is set, the default is no seeds, and the node
	// starts a new cluster.
	Seeds []string
	// Bind is the host:port on which this node's endpoint listens. Port 0 selects a free
	// port. The default is a seed on this host, or else a free port on the host of the
	// node's remote address.
	Bind string
	// Advertise is the host:port at which other nodes reach the endpoint. Set it when
	// that differs from the listening address, such as behind NAT or when binding to
	// 0.0.0.0.
	Advertise string
	// ProbeInterval is how often a node probes one of its peers. The peer becomes a
	// suspect if, within this interval, it answers neither directly, nor through three
	// other nodes, nor over TCP. The default is 250 ms.
	ProbeInterval time.Duration
	// Suspicion is how long a suspect has to respond before it is declared dead, rounded
	// up to a whole number of probe intervals. It is doubled if no other member confirms
	// the suspicion. In clusters of more than ten nodes, it is multiplied by log10 of the
	// node count. The default is three probe intervals, or 750 ms.
	Suspicion time.Duration
	// GossipInterval is how often a node gossips updates. The default is 50 ms.
	GossipInterval time.Duration
	// JoinRetry is how often a node contacts seeds that are not members, because they
	// have not started or are partitioned. The default is 1 second.
	JoinRetry time.Duration
	// JoinTimeout is how long a node that is not itself a seed tries to join before it
	// gives up. The default is 5 seconds.
	JoinTimeout time.Duration
	// SecretKey encrypts traffic between the endpoints with AES-GCM. It must be 16, 24 or
	// 32 bytes long and the same on all nodes. Without it, an endpoint listens only on a
	// loopback address, unless its node has [remote.WithInsecure].
	SecretKey []byte
}

// Provider is a [cluster.Provider] based on hashicorp/memberlist. Several nodes can share
// one Provider. A Provider returned by [NewWithLease] tracks the live endpoints of its
// nodes, which is how they find each other.
type Provider struct {
	config Config
	lease  func() string
	leases leases
	clock  func() time.Time // nil means time.Now
}

var (
	_ cluster.Provider = (*Provider)(nil)
	_ cluster.Checker  = (*Provider)(nil)
)

// New returns a provider whose nodes find each other at the given seeds, each written as
// host:port. All nodes of a cluster can use the same list. With no seeds, New uses
// [DefaultSeed], which works only on a single machine.
func New(seeds ...string) *Provider { return NewWith(Config{Seeds: seeds}) }

// NewWith is like [New] but takes a full configuration.
func NewWith(config Config) *Provider {
	config.Seeds = slices.Clone(config.Seeds)
	config.SecretKey = slices.Clone(config.SecretKey)
	return &Provider{config: config.withDefaults()}
}

// NewWithLease returns a provider for several nodes in one process. Nodes that share the
// provider and a cluster name find each other.
//
// The provider calls lease to get each node's listening address. Return "127.0.0.1:0" for
// any free loopback port, or "" for a free port on the host of the node's remote address.
func NewWithLease(lease func() string) *Provider {
	if lease == nil {
		lease = func() string { return "" }
	}
	config := Config{}.withDefaults()
	config.Seeds = nil
	return &Provider{config: config, lease: lease}
}

// now returns the wall-clock time.
func (p *Provider) now() time.Time {
	if p.clock == nil {
		return time.Now()
	}
	return p.clock()
}

func (c Config) withDefaults() Config {
	if len(c.Seeds) == 0 && c.Bind == "" {
		c.Seeds = []string{DefaultSeed}
	}
	c.ProbeInterval = cmp.Or(c.ProbeInterval, 250*time.Millisecond)
	c.Suspicion = cmp.Or(c.Suspicion, 3*c.ProbeInterval)
	c.GossipInterval = cmp.Or(c.GossipInterval, 50*time.Millisecond)
	c.JoinRetry = cmp.Or(c.JoinRetry, time.Second)
	c.JoinTimeout = cmp.Or(c.JoinTimeout, 5*time.Second)
	return c
}

// faults returns the errors in c that can be detected without using the network.
func (c Config) faults() []error {
	var faults []error
	for _, seed := range c.Seeds {
		faults = append(faults, checkEndpoint("seed", seed, false))
	}
	if c.Bind != "" {
		faults = append(faults, checkEndpoint("Bind", c.Bind, true))
	}
	if c.Advertise != "" {
		faults = append(faults, checkEndpoint("Advertise", c.Advertise, false))
	}
	for _, d := range []struct {
		name string
		time.Duration
	}{
		{"ProbeInterval", c.ProbeInterval}, {"Suspicion", c.Suspicion}, {"GossipInterval", c.GossipInterval},
		{"JoinRetry", c.JoinRetry}, {"JoinTimeout", c.JoinTimeout},
	} {
		if d.Duration < 0 {
			faults = append(faults, fmt.Errorf("automanaged: %s is %v; use a positive duration, or 0 for the default",
				d.name, d.Duration))
		}
	}
	switch len(c.SecretKey) {
	case 0, 16, 24, 32:
	default:
		faults = append(faults, fmt.Errorf("automanaged: SecretKey is %d bytes long; AES requires 16, 24 or 32", len(c.SecretKey)))
	}
	return faults
}

// checkEndpoint returns an error if address is not a valid endpoint.
func checkEndpoint(what, address string, bind bool) error {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("automanaged: %s %q is not a valid address; use host:port, such as 10.0.0.1:6330: %w", what, address, err)
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || port == 0 && !bind {
		return fmt.Errorf("automanaged: the port of %s %q is not a number from 1 to 65535", what, address)
	}
	if ip, err := netip.ParseAddr(host); !bind && (host == "" || err == nil && ip.IsUnspecified()) {
		return fmt.Errorf("automanaged: %s %q is not reachable; use a specific address of the host", what, address)
	}
	return nil
}

// Check implements [cluster.Checker]. It reports all configuration errors. If there are
// none, it checks that this host can listen on a seed, or that a seed responds within
// [Config.JoinTimeout].
func (p *Provider) Check(ctx context.Context, network remote.Network) error {
	if p.lease != nil {
		return nil
	}
	if err := errors.Join(p.config.faults()...); err != nil {
		return err
	}
	if bind := p.config.Bind; bind != "" {
		l, err := network.Listen(ctx, bind)
		if err != nil {
			return &BindError{Address: bind, Err: err}
		}
		defer l.Close() // stay open during reach, in case a seed is this node
	}
	return reach(ctx, network, p.config)
}

// leases tracks the live endpoints of each cluster.
type leases struct {
	mu        sync.Mutex
	endpoints map[string][]netip.AddrPort // guarded by mu
}

func (l *leases) add(name string, endpoint netip.AddrPort) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.endpoints == nil {
		l.endpoints = map[string][]netip.AddrPort{}
	}
	l.endpoints[name] = append(l.endpoints[name], endpoint)
}

func (l *leases) drop(name string, endpoint netip.AddrPort) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endpoints[name] = slices.DeleteFunc(l.endpoints[name], func(e netip.AddrPort) bool { return e == endpoint })
	if len(l.endpoints[name]) == 0 {
		delete(l.endpoints, name)
	}
}

// of returns a cluster's live endpoints, for use as seeds.
func (l *leases) of(name string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var seeds []string
	for _, e := range l.endpoints[name] {
		seeds = append(seeds, e.String())
	}
	return seeds
}
