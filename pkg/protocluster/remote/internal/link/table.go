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

	mu       sync.RWMutex
	open     bool                // links and inbound sessions may be added
	routes   map[string]route    // by address
	accepted int                 // number of inbound sessions
	sessions map[string]*session // all sessions, by secret
	dead     map[string]error    // systems that are permanently gone, with the reason
}

// route returns this node's connections to address.
func (t *table) route(address string) route { return t.cache.find(address, t.lookUp) }

func (t *table) lookUp(address string) route {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.routes[address]
}

// change updates this node's connections to address. The caller must hold t.mu.
func (t *table) change(address string, change func(w *route)) {
	w := t.routes[address]
	change(&w)
	t.routes[address] = w
	if w == (route{}) {
		delete(t.routes, address)
	}
	t.cache.changed()
}

// session returns a session with the node at address, in either direction, or nil.
func (t *table) session(address string) *session {
	w := t.route(address)
	if w.accepted != nil || w.link == nil {
		return w.accepted
	}
	s, _ := w.link.peer()
	return s
}

func (t *table) snapshot() ([]*session, []*Link) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	var links []*Link
	for _, w := range t.routes {
		if w.link != nil {
			links = append(links, w.link)
		}
	}
	return slices.Collect(maps.Values(t.sessions)), links
}

func (t *table) remember(s *session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sessions[s.secret] = s
}

// register registers s, unless there is an older session from the same peer, which it
// returns instead.
func (t *table) register(s *session, lanes int) (old *session, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.routes[s.Address]
	l := known.link
	switch {
	case !t.open:
		return nil, s.endpoint.stopping()
	case known.accepted != nil:
		return known.accepted, nil
	case t.accepted >= maxSessions:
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
	t.accepted++
	t.change(s.Address, func(w *route) { w.accepted, w.link, w.inboundOnly = s, l, false })
	return nil, nil
}

func (t *table) forget(s *session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.sessions, s.secret)
	if t.routes[s.Address].accepted == s {
		t.accepted--
		t.change(s.Address, func(w *route) { w.accepted, w.inboundOnly = nil, false })
	}
}

// removeLink removes l, unless another link has replaced it.
func (t *table) removeLink(l *Link) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.routes[l.address].link == l {
		t.change(l.address, func(w *route) { w.link = nil })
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
	w := t.routes[address]
	if w.inboundOnly && system == "" { // do not wait for a new session
		t.change(address, func(w *route) { w.inboundOnly = false })
	}
	return w
}

// alive returns an error if system is permanently gone.
func (t *table) alive(system string) error {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if why, dead := t.dead[system]; dead {
		return status.Errorf(codes.FailedPrecondition, "remote: node %s: %v", system, why)
	}
	return nil
}
