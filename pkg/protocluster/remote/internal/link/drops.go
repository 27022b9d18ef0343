package link

import (
	"cmp"
	"maps"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A node drops a peer when it ends a watch of that peer as unreachable. The peer may have noticed nothing, for example
// because it was paused, so its actors would wait forever for messages from actors that have forgotten them. The node therefore
// numbers its drops, and reports the latest in every handshake, or in a signal if the peer is connected. A peer that sees
// the number increase ends its own watches of the node. That doesn't count as a drop, so the exchange ends there.

// dropLog records the latest drop of each peer. The zero value is ready to use. It is safe for concurrent use.
type dropLog struct {
	mu    sync.Mutex
	count uint64
	// A peer is recorded under its address, which is all that is known before a handshake, and under its system ID, in case it was
	// dialed by an alias. When recent is full, it replaces older, so the last maxSessions peers are always remembered.
	recent, older map[string]uint64
}

// add records a drop of the peer with the given names, and returns its number.
func (d *dropLog) add(address, system string) uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.recent == nil || len(d.recent) >= 2*maxSessions {
		d.recent, d.older = map[string]uint64{}, d.recent
	}
	d.count++
	d.recent[address] = d.count
	if system != "" {
		d.recent[system] = d.count
	}
	return d.count
}

// last returns the number of the latest drop of the peer with the given names, or zero.
func (d *dropLog) last(names ...string) (number uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range names {
		number = max(number, d.recent[name], d.older[name])
	}
	return number
}

// drop records that this node has dropped a peer, and tells the peer if it is connected. The system ID may be empty.
func (e *Endpoint) drop(address, system string) {
	number := e.drops.add(address, system) // first, so that a session that is registered later reports it in its Welcome
	s := e.table.route(address).accepted
	if s != nil && !s.control.push(&remotepb.Signal{Kind: remotepb.Signal_DROPPED, LastDrop: number}) {
		s.fail(s.stalledError())
	}
}

// A peerIncarnation is what a link has learned of its peer. The link's watches are valid until it changes.
type peerIncarnation struct {
	system   string // empty until the link has met its peer
	lastDrop uint64
}

func (p Peer) incarnation() peerIncarnation { return peerIncarnation{p.System, p.lastDrop} }

// endedBy returns the reason that the watches made under a have ended, now that the peer at address is known as next. It returns nil
// if they are still valid.
func (pi peerIncarnation) endedBy(next peerIncarnation, address string) error {
	switch {
	case pi.system == "" || next.system == "":
		return nil
	case pi.system != next.system:
		return wire.Fault(actor.ErrStopped, "%s was restarted", address)
	case pi.lastDrop < next.lastDrop:
		return wire.Fault(wire.ErrDropped, "%s gave up on this node because it was unreachable", address)
	}
	return nil
}

// observeIncarnation ends the link's watches if the peer has restarted or dropped this node. It must be called for a session in either direction,
// before that session delivers a message. An actor may respond to the message with a new watch, which old news must not end.
func (l *Link) observeIncarnation(peer peerIncarnation) {
	l.mu.Lock()
	endReason := l.incarnation.endedBy(peer, l.address)
	if endReason == nil {
		l.incarnation = cmp.Or(l.incarnation, peer)
		l.mu.Unlock()
		return
	}
	watches := maps.Clone(l.watches)
	clear(l.watches)
	l.incarnation = peer
	if s := l.session; s != nil {
		for w := range watches { // under the lock, so that it cannot cancel a new watch of the same actor
			s.sendSignal(remotepb.Signal_UNWATCH, w.Watched, w.Watcher, nil)
		}
	}
	l.mu.Unlock()
	for w := range watches {
		l.endpoint.node.Terminated(l.address, w, endReason)
	}
}
