package link

import (
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const maxWatches = 10_000 // per client

// A signal of the kind UNREACHED is either of two messages.

// unreachableReport tells the node at address that the sender can't dial it.
func unreachableReport(address, why string) *remotepb.Signal {
	return &remotepb.Signal{Kind: remotepb.Signal_UNREACHED, Address: address, Failure: &remotepb.Failure{Text: why}}
}

// probeRequest asks the receiver to dial address, which is the sender's own, or that of a third node that the sender can't dial.
func probeRequest(address string) *remotepb.Signal {
	return &remotepb.Signal{Kind: remotepb.Signal_UNREACHED, Address: address}
}

// sendSignal queues a signal that must not be lost. If the queue is full, it ends the
// session, and the next session resynchronizes the state.
func (s *session) sendSignal(kind remotepb.Signal_Kind, to, from string, err error) {
	if !s.control.push(&remotepb.Signal{Kind: kind, To: to, From: from, Failure: wire.PackFailure(err)}) {
		s.fail(s.stalledError())
	}
}

func (s *session) stalledError() error {
	return wire.Fault(wire.ErrUnreachable, "%s is not reading its control stream", s.Address)
}

// sendBounce queues a bounce. If the queue is full, it waits for room if a caller is waiting for the bounce, and otherwise
// drops it. An error must end the session, which fails the request instead.
//
// Only a lane's reader may call it. The control stream never waits for a lane, so two nodes cannot block each other.
func (s *session) sendBounce(bounce *remotepb.Signal) error {
	for {
		room, ok := s.control.pushBounce(bounce)
		if ok {
			return nil
		}
		var err error
		if actor.Internal(hooks.Key{}).IsFuture(actor.NewPID(s.Address, bounce.To)) {
			select {
			case <-room:
				continue
			case <-time.After(s.endpoint.config.DeadAfter):
				err = s.stalledError()
			case <-s.failed:
				err = s.err
			case <-s.endpoint.leaving: // the queue may have no writer, and the session is about to end
			}
		}
		s.endpoint.Reject("bounce dropped")
		return err
	}
}

// Bounce returns the signal that tells the peer that its message m was not delivered.
func (e *Endpoint) Bounce(m wire.Message, err error) *remotepb.Signal {
	f := wire.PackFailure(err)
	e.Reject(strings.ToLower(strings.ReplaceAll(f.Code.String(), "_", " ")))
	return &remotepb.Signal{Kind: remotepb.Signal_BOUNCE, To: m.From, From: m.To, Type: m.Type, Failure: f}
}

// readControl handles a frame on the control stream.
func (s *session) readControl(frame *incomingFrame) error {
	if frame.Hello != nil || frame.Join != nil || frame.Batch != nil {
		return s.endpoint.violation("wrong frame", codes.InvalidArgument, "the control stream carries only signals")
	}
	signals, err := wire.ReadSignals(frame.Signals)
	if err != nil {
		return s.endpoint.violation("malformed signals", codes.InvalidArgument, "malformed signals: %v", err)
	}
	for _, signal := range signals {
		w := Watch{Watcher: signal.From, Watched: signal.To}
		switch signal.Kind {
		case remotepb.Signal_WATCH:
			s.addPeerWatch(w)
		case remotepb.Signal_UNWATCH:
			s.removePeerWatch(w)
			s.endpoint.node.Unwatched(s.Address, w)
		case remotepb.Signal_TERMINATED:
			s.handleTerminated(signal)
		case remotepb.Signal_BOUNCE:
			s.handleBounce(signal)
		case remotepb.Signal_UNREACHED, remotepb.Signal_REACHED:
			s.endpoint.prober.handleSignal(s, signal)
		case remotepb.Signal_GAVE_UP:
			s.endpoint.node.GaveUp(s.Address, signal.From)
		case remotepb.Signal_DROPPED:
			s.sendLink().observeIncarnation(peerIncarnation{s.System, signal.LastDrop})
		default:
			s.endpoint.Reject("unknown signal")
		}
	}
	return nil
}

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
		s.sendSignal(remotepb.Signal_TERMINATED, w.Watcher, w.Watched,
			wire.Fault(wire.ErrForbidden, "a client may watch at most %d actors", maxWatches))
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

// handleTerminated notifies a local watcher that one of the peer's actors has stopped.
func (s *session) handleTerminated(signal *remotepb.Signal) {
	w := Watch{Watcher: signal.To, Watched: signal.From}
	if l := s.sendLink(); l == nil || !l.unwatch(w) {
		s.endpoint.Reject("terminated without watch") // or the watch was just canceled
		return
	}
	s.endpoint.node.Terminated(s.Address, w, wire.UnpackFailure(signal.Failure))
}

// handleBounce handles a message that the peer could not deliver.
func (s *session) handleBounce(signal *remotepb.Signal) {
	err := wire.UnpackFailure(signal.Failure)
	if err == nil {
		err = actor.ErrNotDelivered
	}
	to := actor.NewPID(s.Address, signal.From)
	m := wire.Message{From: signal.To, To: to.ID, Type: signal.Type,
		Message: wire.Bounced{Type: signal.Type}}
	switch f := s.requestInFlight(signal.To); {
	case f != nil && wire.FailRequest(f, err):
		s.endpoint.node.Failed(s.Address, m, err)
	case s.link == nil && !actor.Internal(hooks.Key{}).IsFuture(to) && !s.endpoint.table.route(s.Address).inboundOnly:
		// This session carried only replies.
		s.endpoint.Reject("bounce of nothing")
	default:
		s.endpoint.node.Undelivered(s.Address, m, err)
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
		s.sendSignal(remotepb.Signal_WATCH, w.Watched, w.Watcher, nil)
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

// GiveUp notifies the peer, if it is connected, that a local caller has stopped waiting.
func (l *Link) GiveUp(requester string) {
	if s, _ := l.peer(); s != nil {
		s.control.push(&remotepb.Signal{Kind: remotepb.Signal_GAVE_UP, From: requester})
	}
}
