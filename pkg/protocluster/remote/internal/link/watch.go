package link

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A Watch is one actor's request to be told when another actor stops. It holds the IDs of the two, which are on different nodes:
//
//  1. On the watcher's node, Endpoint.Watch records the watch in the link to the other node, and sends a WATCH signal.
//  2. The other node records it in its session, and registers it with the watched actor.
//  3. When that actor stops, its node calls Endpoint.Terminate, which sends a TERMINATED signal.
//  4. The watcher's node removes the watch, and tells the watcher.
//
// The link outlives its sessions, and repeats step 1 for each new one. If the link gives up on the peer, it tells the watcher itself.
type Watch struct{ Watcher, Watched string }

// Watch starts a watch of an actor at address. If it returns an error, the watch has ended.
func (e *Endpoint) Watch(address string, w Watch) error {
	l, err := e.Link(address, false)
	if err == nil {
		err = l.watch(w)
	}
	if errors.Is(err, wire.ErrUnreachable) {
		e.drop(address, "") // the watcher will regard the peer as gone, so the peer's watches of this node must end too
	}
	return err
}

// Unwatch cancels a watch of an actor at address.
func (e *Endpoint) Unwatch(address string, w Watch) {
	known := e.table.route(address)
	if l := known.linkFor(false); l != nil && l.unwatch(w) {
		if s := l.currentSession(); s != nil {
			s.sendWatchSignal(remotepb.Signal_UNWATCH, w)
		}
	}
}

// Terminate notifies an actor at address that a local actor it watches has stopped.
func (e *Endpoint) Terminate(address string, w Watch, reason error) {
	if s := e.table.anySession(address); s != nil && s.removePeerWatch(w) {
		s.sendTerminated(w, reason)
	}
}

// watch records that a local actor watches one of the peer's actors, and notifies the peer.
func (l *Link) watch(w Watch) error {
	l.mu.Lock()
	if l.state == closed {
		defer l.mu.Unlock()
		return l.err
	}
	l.watches[w] = true
	s := l.session
	l.mu.Unlock()

	if s != nil { // otherwise attach sends it
		s.sendWatchSignal(remotepb.Signal_WATCH, w)
	}
	return nil
}

// unwatch removes a watch and reports whether it existed.
func (l *Link) unwatch(w Watch) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	watched := l.watches[w]
	delete(l.watches, w)
	return watched
}

// handleTerminated notifies a local watcher that one of the peer's actors has stopped.
func (s *session) handleTerminated(signal *remotepb.Signal) {
	w := Watch{Watcher: signal.To, Watched: signal.From}
	if l := s.sendLink(); l == nil || !l.unwatch(w) {
		s.endpoint.Reject("terminated without watch") // or the watch was just canceled
		return
	}
	s.endpoint.node.Terminated(s.Address, w, wire.UnpackFailure(signal.Failure))
}

// maxWatches limits the watches of one client.
const maxWatches = 10_000

// addPeerWatch registers one of the peer's actors as a watcher of a local actor.
func (s *session) addPeerWatch(w Watch) {
	s.mu.Lock()
	full := s.Client && len(s.watches) >= maxWatches
	if !full && s.watches != nil {
		s.watches[w] = true
	}
	s.mu.Unlock()

	if full {
		s.endpoint.Reject("too many watches")
		s.sendTerminated(w, wire.Fault(wire.ErrForbidden, "a client may watch at most %d actors", maxWatches))
		return
	}
	s.endpoint.node.Watched(s.Address, w)
}

// removePeerWatch removes one of the peer's watches and reports whether it existed.
func (s *session) removePeerWatch(w Watch) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	watched := s.watches[w]
	delete(s.watches, w)
	return watched
}

// sendWatchSignal queues a WATCH or UNWATCH signal for a local actor's watch.
func (s *session) sendWatchSignal(kind remotepb.Signal_Kind, w Watch) {
	s.sendOrFail(&remotepb.Signal{Kind: kind, To: w.Watched, From: w.Watcher})
}

// sendTerminated queues the signal that tells a watcher on the peer that its watch has ended.
func (s *session) sendTerminated(w Watch, reason error) {
	s.sendOrFail(&remotepb.Signal{Kind: remotepb.Signal_TERMINATED, To: w.Watcher, From: w.Watched, Failure: wire.PackFailure(reason)})
}
