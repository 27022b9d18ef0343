package faultnet

import (
	"context"
	"maps"
	"net"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Direction is a direction of data flow.
type Direction uint8

// Directions can be combined with bitwise OR.
const (
	Out  Direction = 1 << iota // from this node
	In                         // to this node
	Both = Out | In
)

// Network is one node's network, with fault injection. Create one with [New]. It is safe
// for concurrent use, and only Dial and Listen block.
type Network struct {
	under remote.Network

	mu      sync.Mutex
	cuts    map[string]Direction // keyed by address; replaced, never modified
	changed chan struct{}        // closed when cuts changes
}

// New returns a Network that wraps under and has no cuts.
func New(under remote.Network) *Network {
	return &Network{under: under, changed: make(chan struct{})}
}

// Cut blocks traffic between this node and each address in cuts, in the given directions.
// It heals all other cuts.
func (n *Network) Cut(cuts map[string]Direction) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cuts = maps.Clone(cuts)
	close(n.changed)
	n.changed = make(chan struct{})
}

// Heal removes all cuts.
func (n *Network) Heal() { n.Cut(nil) }

// Listen implements remote.Network.
func (n *Network) Listen(ctx context.Context, address string) (net.Listener, error) {
	return n.under.Listen(ctx, address)
}

// Dial implements remote.Network.
func (n *Network) Dial(ctx context.Context, address string) (net.Conn, error) {
	if !n.pass(address, Both, ctx.Done(), nil) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
	}
	under, err := n.under.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &conn{Conn: under, network: n, address: address, closed: make(chan struct{})}, nil
}

// pass waits until no direction in d is cut. It returns false if closed or expired is
// closed first.
func (n *Network) pass(address string, d Direction, closed, expired <-chan struct{}) bool {
	for {
		n.mu.Lock()
		cut, changed := n.cuts[address]&d != 0, n.changed
		n.mu.Unlock()
		if !cut {
			return true
		}
		select {
		case <-changed:
		case <-closed:
			return false
		case <-expired:
			return false
		}
	}
}
