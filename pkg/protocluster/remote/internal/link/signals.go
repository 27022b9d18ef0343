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

// readControl handles a frame that has arrived on the control stream. That stream carries signals, which are small messages between the
// two nodes themselves. Having their own stream, they never wait behind the messages of actors. A frame without signals is a heartbeat.
//
// In a signal, To is the ID of an actor on the node that receives it, and From that of an actor on the node that sends it.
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
		case remotepb.Signal_WATCH: // one of the peer's actors wants to know when a local actor stops
			s.addPeerWatch(w)
		case remotepb.Signal_UNWATCH:
			s.removePeerWatch(w)
			s.endpoint.node.Unwatched(s.Address, w)
		case remotepb.Signal_TERMINATED: // an actor that a local actor watches has stopped
			s.handleTerminated(signal)
		case remotepb.Signal_BOUNCE: // the peer could not deliver a message from this node
			s.handleBounce(signal)
		case remotepb.Signal_UNREACHED, remotepb.Signal_REACHED: // the peer reports on dialing this node, or asks for a probe
			s.endpoint.prober.handleSignal(s, signal)
		case remotepb.Signal_GAVE_UP: // a caller on the peer has canceled its request
			s.endpoint.node.GaveUp(s.Address, signal.From)
		case remotepb.Signal_DROPPED: // the peer has given up on this node, whose watches of it must end
			s.sendLink().observeIncarnation(peerIncarnation{s.System, signal.LastDrop})
		default:
			s.endpoint.Reject("unknown signal")
		}
	}
	return nil
}

// sendOrFail queues a signal that must not be lost. If the queue is full, it fails the session instead. That is safe, because the next
// session begins by sending the current state again.
func (s *session) sendOrFail(signal *remotepb.Signal) {
	if !s.control.push(signal) {
		s.fail(s.stalledError())
	}
}

func (s *session) stalledError() error {
	return wire.Fault(wire.ErrUnreachable, "%s is not reading its control stream", s.Address)
}

// Bounce returns the signal that tells a peer that its message m was not delivered, and counts that as a rejection.
func (e *Endpoint) Bounce(m wire.Message, err error) *remotepb.Signal {
	failure := wire.PackFailure(err)
	e.Reject(strings.ToLower(strings.ReplaceAll(failure.Code.String(), "_", " "))) // such as "mailbox full"
	return &remotepb.Signal{Kind: remotepb.Signal_BOUNCE, To: m.From, From: m.To, Type: m.Type, Failure: failure}
}

// sendBounce queues a bounce for the peer. An error from it must end the session.
//
// If the queue is full, the bounce of a one-way message is dropped. But a caller is waiting for that of a request, so sendBounce then
// waits for room. If none comes, ending the session makes that request fail instead.
//
// Only a lane's reader may call it. The control stream never waits for a lane, so two nodes cannot block each other.
func (s *session) sendBounce(bounce *remotepb.Signal) error {
	for {
		room, ok := s.control.pushBounce(bounce)
		if ok {
			return nil
		}

		var err error
		if callerWaits := isFutureID(s.Address, bounce.To); callerWaits {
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

// isFutureID reports whether id, on the node at address, names the future of a request, as opposed to an actor.
func isFutureID(address, id string) bool {
	return actor.Internal(hooks.Key{}).IsFuture(actor.NewPID(address, id))
}

// handleBounce handles the news that the peer could not deliver a message. A request fails, and any other message becomes a dead letter.
func (s *session) handleBounce(signal *remotepb.Signal) {
	err := wire.UnpackFailure(signal.Failure)
	if err == nil {
		err = actor.ErrNotDelivered
	}
	// The bounce travels in the opposite direction of the message, and has only the name of its type.
	m := wire.Message{From: signal.To, To: signal.From, Type: signal.Type, Message: wire.Bounced{Type: signal.Type}}

	if f := s.requestInFlight(m.From); f != nil && wire.FailRequest(f, err) {
		s.endpoint.node.Failed(s.Address, m, err)
		return
	}

	// If this node has sent only replies over the session, the bounce of anything else is not genuine.
	sentOnlyReplies := s.link == nil && !s.endpoint.table.route(s.Address).inboundOnly
	if sentOnlyReplies && !isFutureID(s.Address, m.To) {
		s.endpoint.Reject("bounce of nothing")
		return
	}
	s.endpoint.node.Undelivered(s.Address, m, err)
}

// GiveUp tells the peer, if it is connected, that a local caller has canceled its request. requester is the ID of the request's future.
func (l *Link) GiveUp(requester string) {
	if s := l.currentSession(); s != nil {
		s.control.push(&remotepb.Signal{Kind: remotepb.Signal_GAVE_UP, From: requester})
	}
}

// unreachableReport tells the node at address that the sender can't dial it.
func unreachableReport(address, why string) *remotepb.Signal {
	return &remotepb.Signal{Kind: remotepb.Signal_UNREACHED, Address: address, Failure: &remotepb.Failure{Text: why}}
}

// probeRequest asks the receiver to dial address, which is the sender's own, or that of a third node that the sender can't dial. It has
// the same kind as an unreachableReport, and the receiver tells them apart by whether the address is its own.
func probeRequest(address string) *remotepb.Signal {
	return &remotepb.Signal{Kind: remotepb.Signal_UNREACHED, Address: address}
}
