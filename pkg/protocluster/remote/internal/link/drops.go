package link

import (
	"cmp"
	"maps"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A dropLog records which peers this node has dropped. A node drops a peer when it gives up on it as unreachable, and tells its own
// actors that the peer's actors have terminated.
//
// The peer may have noticed nothing. Suppose that node B is paused for a minute. Node A drops it, and A's actors forget B's actors.
// When B resumes, it simply reconnects, and its actors would wait forever for messages from actors that have forgotten them. So:
//
//  1. A gives each drop a number, which is higher than that of any earlier one.
//  2. A reports the number of its latest drop of B in every handshake, or in a signal if B is still connected.
//  3. When B sees that number increase, it ends its own watches of A's actors. That doesn't count as a drop, so the exchange ends.
//
// The zero value is ready to use. It is safe for concurrent use.
type dropLog struct {
	mu    sync.Mutex
	count uint64 // the number of the latest drop of any peer

	// These map a peer to the number of its latest drop. A peer has up to two keys: its address, which is all that is known before a
	// handshake, and its system ID, in case it was dialed under another address than its own. To bound the memory, recent replaces older
	// when it is full, so at least the last maxSessions peers are remembered.
	recent, older map[string]uint64
}

// add records a drop of a peer, and returns its number. The system ID may be empty.
func (d *dropLog) add(address, system string) uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.recent == nil || len(d.recent) >= 2*maxSessions {
		d.older = d.recent
		d.recent = map[string]uint64{}
	}
	d.count++
	d.recent[address] = d.count
	if system != "" {
		d.recent[system] = d.count
	}
	return d.count
}

// last returns the number of the latest drop of the peer that has the given address or system ID, or zero if there has been none.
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
	// Record it first. A session that is registered too late for the signal then reports the number in its handshake.
	number := e.drops.add(address, system)
	if s := e.table.route(address).accepted; s != nil {
		s.sendOrFail(&remotepb.Signal{Kind: remotepb.Signal_DROPPED, LastDrop: number})
	}
}

// A peerIncarnation is the receiving side of the exchange. A link keeps one, and its watches are valid until the peer reports another.
type peerIncarnation struct {
	system   string // the peer's system ID, which changes if it restarts; empty before the first handshake
	lastDrop uint64 // the number of the peer's latest drop of this node
}

func (p Peer) incarnation() peerIncarnation { return peerIncarnation{p.System, p.lastDrop} }

// endedBy returns the reason that the watches made under pi have ended, now that the peer at address has reported next. It returns nil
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

// observeIncarnation ends the link's watches if the peer has restarted or has dropped this node.
//
// It must be called for each new session, whichever node has opened it, before that session delivers a message. An actor may respond to
// the message with a new watch, and a later call would wrongly end that one too.
func (l *Link) observeIncarnation(peer peerIncarnation) {
	l.mu.Lock()
	endReason := l.incarnation.endedBy(peer, l.address)
	if endReason == nil {
		l.incarnation = cmp.Or(l.incarnation, peer) // sets it if this is the first handshake
		l.mu.Unlock()
		return
	}

	watches := maps.Clone(l.watches)
	clear(l.watches)
	l.incarnation = peer
	if s := l.session; s != nil {
		// Send these under the lock. Otherwise one could follow a new watch of the same actor, and cancel it.
		for w := range watches {
			s.sendWatchSignal(remotepb.Signal_UNWATCH, w)
		}
	}
	l.mu.Unlock()

	for w := range watches {
		l.endpoint.node.Terminated(l.address, w, endReason)
	}
}
