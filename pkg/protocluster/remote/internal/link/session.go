package link

import (
	"cmp"
	"crypto/rand"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A session is one connection to a peer. Either node may have opened it: Link.connect creates the session on the dialing side, and
// acceptor.serveSession on the other.
//
// It consists of a control stream for signals and heartbeats, and one gRPC stream for each lane of messages. Each stream has a
// goroutine that reads, and one that writes. An error on any of them ends the whole session, in two steps:
//
//  1. fail records the error, which makes the writers stop. Any goroutine may call it.
//  2. The goroutine that has created the session calls end, which fails the unanswered requests, and removes the session.
type session struct {
	Peer
	endpoint *Endpoint
	secret   string // identifies the session; a peer that has dialed presents it to add a lane

	// Once the session is in the endpoint's table, exactly one of these two links is set. It supplies the messages that the lanes send.
	link    *Link // all messages for the peer, if this node has dialed or the peer is a client
	replies *Link // otherwise only the replies, because this node dials the peer for its other messages

	control           signalQueue    // the signals to send
	lastHeard         atomic.Int64   // when the last frame arrived, on the Endpoint's clock
	skippedHeartbeats int            // intervals since the last heartbeat was sent; used only by heartbeatLoop
	openStreams       atomic.Int64   // streams on which the peer has not sent Goodbye
	failed            chan struct{}  // closed by fail
	ended             chan struct{}  // closed when end has finished
	laneReaders       sync.WaitGroup // none starts after the session has failed

	mu       sync.Mutex
	err      error                    // why the session failed; may be read without mu once failed is closed
	joined   [MaxLanes]bool           // the lanes that the peer has opened
	requests map[string]*actor.Future // requests that have been sent, by the ID of their future; nil after end
	pruneAt  int                      // the size of requests beyond which the answered ones are removed
	watches  map[Watch]bool           // the peer's watches of local actors; nil after end
}

// A Peer is the node at the other end of a session, as it has described itself in the handshake.
type Peer struct {
	Address         string        // the address in the PIDs of its actors
	System          string        // its system ID, which changes at every start
	Client          bool          // whether it is a client
	maxMessageBytes int           // the largest message that it accepts
	silenceTimeout  time.Duration // how long it tolerates silence; 0 if unknown
	lastDrop        uint64        // increases whenever it gives up on this node; see dropLog
}

// grpcStream is either end of a gRPC stream.
type grpcStream interface {
	Send(*remotepb.Frame) error
	Recv() (*remotepb.Frame, error)
	SendMsg(any) error
	RecvMsg(any) error
}

// newSession returns a session with the given number of streams. l is nil if the peer has dialed.
func newSession(e *Endpoint, peer Peer, l *Link, openStreams int) *session {
	s := &session{
		Peer:     peer,
		endpoint: e,
		secret:   rand.Text(),
		link:     l,
		control:  signalQueue{limit: e.config.QueueBytes, wake: make(chan struct{}, 1)},
		failed:   make(chan struct{}),
		ended:    make(chan struct{}),
		requests: map[string]*actor.Future{},
		pruneAt:  minPruneSize,
		watches:  map[Watch]bool{},
	}
	s.openStreams.Store(int64(openStreams))
	s.noteFrame()
	return s
}

// minPruneSize is the number of requests that a session records before it first looks for answered ones.
const minPruneSize = 64

// serveControl starts the reader and the writer of the control stream.
func (s *session) serveControl(st grpcStream) {
	s.serve(func() error { return s.readFrames(st, s.readControl) }, func() error { return s.control.runWriter(s, st) })
}

// serveLane starts the reader and the writer of the lane with the given index, unless the session has failed.
func (s *session) serveLane(st grpcStream, index int) {
	s.mu.Lock()
	failed := s.err != nil
	if !failed {
		s.laneReaders.Add(1)
	}
	s.mu.Unlock()
	if failed {
		return
	}

	read := func() error {
		defer s.laneReaders.Done()
		return s.readFrames(st, s.batchHandler())
	}
	s.serve(read, func() error { return s.sendLink().lanes[index].runWriter(s, st) })
}

// serve runs read and write on goroutines of their own. An error from either fails the session.
func (s *session) serve(read, write func() error) {
	s.endpoint.goroutines.Go(func() { s.fail(read()) })
	s.endpoint.goroutines.Go(func() {
		if err := write(); err != nil {
			s.fail(err)
		}
	})
}

// sendLink returns the link whose messages this session's lanes carry.
func (s *session) sendLink() *Link { return cmp.Or(s.link, s.replies) }

// readFrames passes each frame that arrives on st to handle, until an error occurs. It never returns nil.
func (s *session) readFrames(st grpcStream, handle func(*incomingFrame) error) (err error) {
	defer s.endpoint.recoverPanic(&err)
	var frame incomingFrame
	defer frame.release()

	for {
		frame.release() // returns the buffer of the previous frame to its pool
		err := st.RecvMsg(&frame)
		if err != nil {
			if status.Code(err) == codes.ResourceExhausted {
				s.endpoint.Reject("oversized frame")
			}
			return err
		}

		s.noteFrame()
		if frame.Goodbye {
			err = s.handleGoodbye()
		} else {
			err = handle(&frame)
		}
		if err != nil {
			return err
		}
	}
}

// handleGoodbye handles the last frame that a peer sends on a stream when it shuts down. Once every stream has had one, no message is
// in flight any more, and handleGoodbye returns the error that ends the session.
func (s *session) handleGoodbye() error {
	if s.openStreams.Add(-1) != 0 {
		return nil
	}
	err := wire.Fault(actor.ErrStopped, "%s has left", s.Address)
	if s.link != nil {
		s.link.close(err, 0) // there is no point in dialing again
	}
	return err
}

// batchHandler returns the function that handles the frames of one lane. It delivers their messages to local actors, and tells the peer
// about each message that could not be delivered.
func (s *session) batchHandler() func(*incomingFrame) error {
	batch := wire.NewReader(s.endpoint.config.Types, s.Address)
	return func(frame *incomingFrame) error {
		if frame.Batch == nil {
			return s.endpoint.violation("wrong frame", codes.InvalidArgument, "a data lane carries only batches")
		}
		if err := batch.Read(frame.Batch); err != nil {
			return s.endpoint.violation("malformed batch", codes.InvalidArgument, "malformed batch: %v", err)
		}
		for _, bounce := range s.endpoint.node.Receive(s.Peer, batch) {
			if err := s.sendBounce(bounce); err != nil {
				return err
			}
		}
		return nil
	}
}

// noteFrame records that a frame has arrived.
func (s *session) noteFrame() { s.lastHeard.Store(int64(s.endpoint.elapsed())) }

// silence returns the time since the last frame arrived.
func (s *session) silence() time.Duration {
	return s.endpoint.elapsed() - time.Duration(s.lastHeard.Load())
}

// fail records err as the reason that the session ends, unless it has already failed.
func (s *session) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = err
		close(s.failed)
	}
}

// hasFailed reports whether the session has failed.
func (s *session) hasFailed() bool {
	select {
	case <-s.failed:
		return true
	default:
		return false
	}
}

// end cleans up after the session has failed.
func (s *session) end() {
	s.mu.Lock()
	requests, watches := s.requests, s.watches
	s.requests, s.watches = nil, nil
	s.mu.Unlock()

	// This node can't tell whether the peer has handled the unanswered requests.
	for _, f := range requests {
		f.Fail(s.unknownOutcomeError())
	}
	// If the peer reconnects, it sends its watches again.
	for w := range watches {
		s.endpoint.node.Unwatched(s.Address, w)
	}
	if s.replies != nil {
		s.endpoint.keepQueueForReconnect(s) // saves the queued messages if the peer can't be dialed
		s.replies.close(wire.Fault(wire.ErrUnreachable, "the connection to %s ended before the reply was sent: %s",
			s.Address, statusText(s.err)), 0)
	}

	// Wait until the messages that have arrived are delivered, so that those of the next session cannot overtake them.
	s.laneReaders.Wait()
	s.endpoint.table.removeSession(s)
	close(s.ended)
}

// unknownOutcomeError returns the error for a request that was sent over a failed session.
func (s *session) unknownOutcomeError() error {
	<-s.failed

	// s.err may say "not delivered", which is true of the messages that were still queued, but not of this request.
	why := strings.TrimPrefix(statusText(s.err), actor.ErrNotDelivered.Error()+": ")
	return wire.Fault(actor.ErrUnknownOutcome, "the connection to %s ended after the request was sent: %s", s.Address, why)
}

// trackRequests records the requests in a batch that is about to be written, so that end can fail them. If end has already run, it
// fails them itself.
func (s *session) trackRequests(b *wire.Batch) {
	if len(b.Asks) == 0 {
		return
	}

	s.mu.Lock()
	if s.requests == nil {
		s.mu.Unlock()
		for _, a := range b.Asks {
			a.Future.Fail(s.unknownOutcomeError())
		}
		return
	}
	defer s.mu.Unlock()
	for _, a := range b.Asks {
		s.requests[b.SenderID(a)] = a.Future
	}

	// A reply goes straight to its future, and doesn't remove the entry. Remove the answered requests whenever the map has doubled.
	if len(s.requests) > s.pruneAt {
		maps.DeleteFunc(s.requests, func(_ string, f *actor.Future) bool { return f.Completed() })
		s.pruneAt = minPruneSize + 2*len(s.requests)
	}
}

// requestInFlight returns the future with the given ID, or nil if no such request is recorded. The entry stays, because several
// copies of a broadcast share one future, and each of them may bounce.
func (s *session) requestInFlight(id string) *actor.Future {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests[id]
}
