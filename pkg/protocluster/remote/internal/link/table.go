package link

import (
	"maps"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const maxDead = 1024

// table records an Endpoint's links and sessions, and the nodes that are permanently
// gone. It does no I/O. It is safe for concurrent use.
type table struct {
	cache *routeCache
	_     [64]byte // keeps cache, which every send reads, off the cache line of mu

	mu            sync.RWMutex
	open          bool                // links and inbound sessions may be added
	routes        map[string]route    // by address
	acceptedCount int                 // number of inbound sessions
	sessions      map[string]*session // all sessions, by secret
	dead          map[string]error    // systems that are permanently gone, with the reason
}

// route returns this node's connections to address.
func (t *table) route(address string) route { return t.cache.find(address, t.lookUp) }

func (t *table) lookUp(address string) route {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.routes[address]
}

// updateRoute updates this node's connections to address. The caller must hold t.mu.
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
	s, _ := r.link.peer()
	return s
}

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

func (t *table) addDialedSession(s *session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sessions[s.secret] = s
}

// addAcceptedSession registers s, unless there is an older session from the same peer, which it
// returns instead.
func (t *table) addAcceptedSession(s *session, lanes int) (old *session, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.routes[s.Address]
	l := known.link
	switch {
	case !t.open:
		return nil, s.endpoint.stoppingError()
	case known.accepted != nil:
		return known.accepted, nil
	case t.acceptedCount >= maxSessions:
		return nil, status.Errorf(codes.ResourceExhausted, "remote: %d nodes are already connected to %s",
			maxSessions, s.endpoint.node.Address())
	case s.Client && (l == nil || l.isClosed()):
		l = newLink(s.endpoint, s.Address, true, lanes)
	case !s.Client && l != nil:
		wakeUp(l.redial) // the peer is up, so dial it now
	}
	if s.Client {
		s.link = l
	} else {
		s.replies = newReplyLink(s, lanes)
	}
	t.sessions[s.secret] = s
	t.acceptedCount++
	t.updateRoute(s.Address, func(r *route) { r.accepted, r.link, r.inboundOnly = s, l, false })
	return nil, nil
}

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

// disconnect records that system, if it is not empty, is permanently gone. It returns the
// connections to address.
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
	r := t.routes[address]
	if r.inboundOnly && system == "" { // do not wait for a new session
		t.updateRoute(address, func(r *route) { r.inboundOnly = false })
	}
	return r
}

// checkAlive returns an error if system is permanently gone.
func (t *table) checkAlive(system string) error {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if why, dead := t.dead[system]; dead {
		return status.Errorf(codes.FailedPrecondition, "remote: node %s: %v", system, why)
	}
	return nil
}
