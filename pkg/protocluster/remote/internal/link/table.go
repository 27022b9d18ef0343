package link

import (
	"maps"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A table is an Endpoint's record of its connections. For each peer's address, it has a route, which consists of this node's link to
// the peer and the session that the peer has opened. Senders look routes up, and links and sessions add and remove themselves.
//
// It does no I/O. It is safe for concurrent use.
type table struct {
	cache *routeCache // lets senders read routes without mu
	_     [64]byte    // keeps cache, which every send reads, off the cache line of mu

	mu            sync.RWMutex
	open          bool                // true between Open and Leave; only then may links and accepted sessions be added
	routes        map[string]route    // by address
	acceptedCount int                 // the number of sessions that peers have opened
	sessions      map[string]*session // the sessions in both directions, by their secret
	dead          map[string]error    // the system IDs of nodes that are gone for good, with the reason
}

// maxDead limits the size of table.dead.
const maxDead = 1024

// route returns this node's connections to address.
func (t *table) route(address string) route { return t.cache.find(address, t.lookUp) }

// lookUp is like route, but bypasses the cache.
func (t *table) lookUp(address string) route {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.routes[address]
}

// updateRoute applies update to the route of address, and removes the route if that leaves it empty. The caller must hold t.mu.
func (t *table) updateRoute(address string, update func(r *route)) {
	r := t.routes[address]
	update(&r)
	t.routes[address] = r
	if r == (route{}) {
		delete(t.routes, address)
	}
	t.cache.invalidate()
}

// anySession returns a session with the node at address, in either direction, or nil.
func (t *table) anySession(address string) *session {
	r := t.route(address)
	if r.accepted != nil || r.link == nil {
		return r.accepted
	}
	return r.link.currentSession()
}

// snapshot returns all sessions, and the link of each route.
func (t *table) snapshot() ([]*session, []*Link) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	var links []*Link
	for _, r := range t.routes {
		if r.link != nil {
			links = append(links, r.link)
		}
	}
	return slices.Collect(maps.Values(t.sessions)), links
}

// addDialedSession records a session that this node has opened. Its link is already in the table.
func (t *table) addDialedSession(s *session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sessions[s.secret] = s
}

// addAcceptedSession records a session that a peer has opened, and gives it a link with that many lanes for the messages in the other
// direction. If the table still has an older session from the same address, it changes nothing, and returns that one.
func (t *table) addAcceptedSession(s *session, lanes int) (old *session, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.routes[s.Address]
	switch {
	case !t.open:
		return nil, s.endpoint.stoppingError()
	case known.accepted != nil:
		return known.accepted, nil
	case t.acceptedCount >= maxSessions:
		return nil, status.Errorf(codes.ResourceExhausted, "remote: %d nodes are already connected to %s",
			maxSessions, s.endpoint.node.Address())
	}

	l := known.link
	if s.Client {
		// A client can't be dialed, so s carries all messages to it. If it is reconnecting, its link still has the queued ones.
		if l == nil || l.isClosed() {
			l = newLink(s.endpoint, s.Address, passiveLink, lanes)
		}
		s.link = l
	} else {
		// s carries only the replies. The peer is evidently up, so this node's own link need not back off any longer.
		if l != nil {
			wakeUp(l.redial)
		}
		s.replies = newReplyLink(s, lanes)
	}

	t.sessions[s.secret] = s
	t.acceptedCount++
	t.updateRoute(s.Address, func(r *route) { *r = route{accepted: s, link: l} })
	return nil, nil
}

// removeSession removes a session that has ended, whichever node has opened it.
func (t *table) removeSession(s *session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.sessions, s.secret)
	if t.routes[s.Address].accepted == s {
		t.acceptedCount--
		t.updateRoute(s.Address, func(r *route) { r.accepted, r.inboundOnly = nil, false })
	}
}

// removeLink removes l, unless another link has replaced it.
func (t *table) removeLink(l *Link) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.routes[l.address].link == l {
		t.updateRoute(l.address, func(r *route) { r.link = nil })
	}
}

// disconnect is the table's part of Endpoint.Disconnect. Unless system is empty, it records that the node with that system ID is gone
// for good. It returns the connections to address, which the caller closes.
func (t *table) disconnect(address, system string, reason error) route {
	t.mu.Lock()
	defer t.mu.Unlock()
	if system != "" {
		for id := range t.dead {
			if len(t.dead) < maxDead {
				break
			}
			delete(t.dead, id) // evict an arbitrary entry; it is probably long gone
		}
		t.dead[system] = reason
	}

	// When the session of an undialable peer ends, its queued messages normally wait for the next one, unless the peer is known to be
	// gone. Without a system ID, that can't be recorded, so clear the flag that makes them wait.
	r := t.routes[address]
	if r.inboundOnly && system == "" {
		t.updateRoute(address, func(r *route) { r.inboundOnly = false })
	}
	return r
}

// checkAlive returns the status with which to refuse a session if the node with that system ID is gone for good, and otherwise nil.
func (t *table) checkAlive(system string) error {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if why, dead := t.dead[system]; dead {
		return status.Errorf(codes.FailedPrecondition, "remote: node %s: %v", system, why)
	}
	return nil
}
