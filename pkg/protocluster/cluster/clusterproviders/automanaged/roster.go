package automanaged

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
)

// A roster tracks the nodes that memberlist considers alive, including this node and
// clients. It is memberlist's EventDelegate, because memberlist's own list cannot be read
// safely while it changes. It is safe for concurrent use.
type roster struct {
	self  string
	dirty chan struct{} // has capacity 1; signals a change
	lost  lost

	mu    sync.Mutex
	nodes map[string]*entry   // mu guards this and the following fields
	kinds map[digest][]string // lists that were too long for a meta
}

// checkLoopbackConflict returns an error if a node on another machine announces the same loopback
// address for its actors as this node does. Duplicates of other addresses are allowed,
// because they may be this node's previous incarnation.
func (r *roster) checkLoopbackConflict(address string, here netip.Addr) error {
	host, _, _ := net.SplitHostPort(address)
	if !exposure.IsLoopbackHost(host) {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, e := range r.nodes {
		there := e.endpoint().Addr()
		if c, err := e.get(); err == nil && name != r.self && !c.Client && c.Address == address && there != here && !there.IsLoopback() {
			return fmt.Errorf("automanaged: node %.40q at %s and this node both announce %s as the address of their "+
				"actors; give each node an address that the other can dial", name, e.endpoint(), address)
		}
	}
	return nil
}

// An entry is a node and its latest meta.
type entry struct {
	node     memberlist.Node // only the name, address and port are set
	meta     []byte
	read     bool
	metadata metadata
	fault    error // why the metadata was rejected
	logged   bool
}

// get returns the node's metadata, decoding it on first use.
func (e *entry) get() (metadata, error) {
	if !e.read {
		e.read = true
		e.metadata, e.fault = readMetadata(e.node.Name, e.meta)
	}
	return e.metadata, e.fault
}

func newRoster(self string) *roster {
	return &roster{self: self, dirty: make(chan struct{}, 1), nodes: map[string]*entry{}, kinds: map[digest][]string{}}
}

// NotifyJoin implements [memberlist.EventDelegate].
func (r *roster) NotifyJoin(n *memberlist.Node) { r.NotifyUpdate(n) }

// NotifyUpdate implements [memberlist.EventDelegate].
func (r *roster) NotifyUpdate(n *memberlist.Node) {
	e := &entry{
		node: memberlist.Node{Name: n.Name, Addr: slices.Clone(n.Addr), Port: n.Port},
		meta: bytes.Clone(n.Meta),
	}
	r.mu.Lock()
	if old := r.nodes[n.Name]; old != nil {
		e.logged = old.logged
	}
	r.nodes[n.Name] = e
	r.mu.Unlock()
	r.touch()
}

// NotifyLeave implements [memberlist.EventDelegate].
func (r *roster) NotifyLeave(n *memberlist.Node) {
	r.mu.Lock()
	if e := r.nodes[n.Name]; e != nil {
		if c, err := e.get(); err == nil && !c.Client && c.Status != cluster.Leaving {
			r.lost.add(e.endpoint())
		}
		delete(r.nodes, n.Name)
	}
	r.mu.Unlock()
	r.touch()
}

func (r *roster) touch() {
	select {
	case r.dirty <- struct{}{}:
	default:
	}
}

// learn stores a list of kinds if it matches the digest of some node. Because of that
// check, the sender need not be trusted.
func (r *roster) learn(kinds []string) {
	if validKinds(kinds) != nil {
		return
	}
	d := digestOf(kinds)
	r.mu.Lock()
	wanted := false
	for _, e := range r.nodes {
		c, err := e.get()
		wanted = wanted || err == nil && bytes.Equal(c.Digest, d[:])
	}
	_, known := r.kinds[d]
	if wanted && !known {
		r.kinds[d] = kinds
	}
	r.mu.Unlock()
	if wanted && !known {
		r.touch()
	}
}

// list returns the kinds that have digest d, or nil if they are unknown.
func (r *roster) list(d digest) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.kinds[d]
}

// lists returns all stored lists of kinds.
func (r *roster) lists() [][]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all [][]string
	for _, kinds := range r.kinds {
		all = append(all, kinds)
	}
	return all
}

// node returns the endpoint of the named node.
func (r *roster) node(name string) (memberlist.Node, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.nodes[name]
	if e == nil {
		return memberlist.Node{}, false
	}
	return e.node, true
}

// endpoints returns the endpoints of all nodes, and the number of nodes other than this
// one.
func (r *roster) endpoints() (at map[netip.AddrPort]bool, others int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	at = map[netip.AddrPort]bool{}
	for name, e := range r.nodes {
		at[e.endpoint()] = true
		if name != r.self {
			others++
		}
	}
	return at, others
}

// former returns the other nodes that are still listed at this node's endpoint, and the
// latest start time that they announced.
func (r *roster) former(endpoint netip.AddrPort) (names []string, started int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, e := range r.nodes {
		if c, err := e.get(); err == nil && name != r.self && e.endpoint() == endpoint {
			names, started = append(names, name), max(started, c.Started)
		}
	}
	return names, started
}

func (e *entry) endpoint() netip.AddrPort {
	ip, _ := netip.AddrFromSlice(e.node.Addr)
	return netip.AddrPortFrom(ip.Unmap(), e.node.Port)
}

// A snapshot is a copy of the roster, in the form reported to the cluster.
type snapshot struct {
	members []cluster.Member
	asks    map[digest]memberlist.Node // missing lists of kinds, and a node that has each one
	faults  []error                    // why nodes are ignored; each is reported once
}

// snapshot returns the members other than this node, sorted by ID. After a restart, several
// members can share an address. Only the one that started last is included, without
// waiting for memberlist to declare the others dead.
func (r *roster) snapshot() snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	var m snapshot
	var alive []*entry
	for _, e := range r.nodes {
		switch c, err := e.get(); {
		case err != nil && !e.logged:
			e.logged = true
			m.faults = append(m.faults, fmt.Errorf("node %.40q at %s is ignored: %w", e.node.Name, e.endpoint(), err))
		case err == nil && !c.Client:
			alive = append(alive, e)
		}
	}
	m.asks = map[digest]memberlist.Node{}
	needed := map[digest]bool{}
	for e, rival := range r.rivals(alive) {
		if rival != nil {
			if !e.logged {
				e.logged = true
				m.faults = append(m.faults, r.displaced(e, rival))
			}
			continue
		}
		member := cluster.Member{ID: e.node.Name, Address: e.metadata.Address, Kinds: e.metadata.Kinds, Status: e.metadata.Status}
		if len(e.metadata.Digest) > 0 {
			d := digest(e.metadata.Digest)
			needed[d] = true
			var known bool
			if member.Kinds, known = r.kinds[d]; !known {
				m.asks[d] = e.node
				continue
			}
		}
		if e.node.Name != r.self {
			m.members = append(m.members, member)
		}
	}
	for d := range r.kinds {
		if !needed[d] {
			delete(r.kinds, d)
		}
	}
	slices.SortFunc(m.members, func(a, b cluster.Member) int { return cmp.Compare(a.ID, b.ID) })
	return m
}

// displaced returns an error explaining that e is ignored in favor of rival.
func (r *roster) displaced(e, rival *entry) error {
	if rival.node.Name == r.self {
		return fmt.Errorf("node %.40q at %s is ignored: it announces %s for its actors, as this node does; give each "+
			"node its own address that the others can dial", e.node.Name, e.endpoint(), e.metadata.Address)
	}
	return fmt.Errorf("node %.40q at %s is ignored: %.40q started later at the same address %s",
		e.node.Name, e.endpoint(), rival.node.Name, e.metadata.Address)
}

// rivals yields each node together with the node that has taken over its address or
// endpoint, or nil if none has.
func (r *roster) rivals(nodes []*entry) iter.Seq2[*entry, *entry] {
	slices.SortFunc(nodes, func(a, b *entry) int {
		switch r.self {
		case a.node.Name:
			return -1
		case b.node.Name:
			return 1
		}
		return cmp.Or(cmp.Compare(b.metadata.Started, a.metadata.Started), cmp.Compare(b.node.Name, a.node.Name))
	})
	return func(yield func(*entry, *entry) bool) {
		addresses, endpoints := map[string]*entry{}, map[netip.AddrPort]*entry{}
		for _, e := range nodes {
			rival := cmp.Or(addresses[e.metadata.Address], endpoints[e.endpoint()])
			if rival == nil {
				addresses[e.metadata.Address], endpoints[e.endpoint()] = e, e
			}
			if !yield(e, rival) {
				return
			}
		}
	}
}
