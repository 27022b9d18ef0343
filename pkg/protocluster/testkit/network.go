package testkit

import (
	"encoding/binary"
	"hash/fnv"
	"sync"
)

// A Network is an in-memory network with fault injection, for testing whole nodes. All
// its waits are compatible with [testing/synctest], so virtual time advances while nodes
// communicate. Create it inside the bubble that uses it. It also works outside a bubble,
// in real time.
//
// Each node runs on a named host. Traffic between two hosts follows the [Link] of its
// [Route]. As with TCP, a cut link delays data until it is healed, rather than losing it.
// A connection breaks only when an end closes it, or after [Network.Reset],
// [Network.Kill], or a restart following [Network.Crash].
//
// A Network is safe for concurrent use, and each method takes effect before it returns.
type Network struct {
	seed uint64

	mu       sync.Mutex
	shape    Link // default for routes without their own link
	machines map[string]*machine
	links    map[Route]*link
}

// A machine is the part of a host that survives when its process is killed.
type machine struct {
	name         string
	host         *Host // the current process
	listeners    map[int]*listener
	last         int // last port allocated
	down, paused bool
	kills        int // number of processes killed
	crashes      int
}

const (
	loopback  = "127.0.0.1"
	firstPort = 40000
	lastPort  = 65535
)

// NewNetwork returns a network of perfect links. The seeds determine the jitter and loss
// of any links configured later with [Network.Shape].
func NewNetwork(seeds ...uint64) *Network {
	h := fnv.New64a()
	_ = binary.Write(h, binary.LittleEndian, seeds) // writing to a hash never fails
	return &Network{seed: h.Sum64(), machines: map[string]*machine{}, links: map[Route]*link{}}
}

// Host returns the current process on the named host, starting one if necessary. The name
// can be any host part of an address, such as "10.0.0.1" or "node-a". An empty or
// loopback name refers to the host 127.0.0.1, which several nodes may share.
func (n *Network) Host(name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.machine(name)
	if m.host == nil {
		m.host = &Host{network: n, machine: m, conns: map[*conn]bool{}, listeners: map[*listener]bool{}}
		m.host.gone = m.down
	}
	return m.host
}

// Shape sets the link of the given routes. With no routes, it sets the link of all
// routes, replacing any earlier settings. The change applies to data written afterward.
// Loopback traffic is not affected by the network-wide link.
func (n *Network) Shape(l Link, routes ...Route) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(routes) == 0 {
		n.shape = l
		for _, l := range n.links {
			l.shape = nil
		}
	}
	for _, r := range routes {
		n.link(r).shape = &l
	}
}

// Dials returns the number of connection attempts on a route.
func (n *Network) Dials(r Route) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.link(r).dials
}

func (n *Network) machine(name string) *machine {
	name = canonical(name)
	m := n.machines[name]
	if m == nil {
		m = &machine{name: name, listeners: map[int]*listener{}, last: firstPort - 1}
		n.machines[name] = m
	}
	return m
}

func (n *Network) link(r Route) *link {
	from, to := n.machine(r.From), n.machine(r.To)
	r = Route{from.name, to.name}
	l := n.links[r]
	if l == nil {
		l = &link{network: n, from: from, to: to}
		n.links[r] = l
	}
	return l
}

// pick returns a free port that has not been used recently.
func (m *machine) pick() int {
	for {
		m.last++
		if m.last > lastPort {
			m.last = firstPort
		}
		if m.listeners[m.last] == nil {
			return m.last
		}
	}
}

// canonical maps all loopback names to one.
func canonical(name string) string {
	switch name {
	case "", "localhost", "0.0.0.0", "::", "::1":
		return loopback
	}
	return name
}
