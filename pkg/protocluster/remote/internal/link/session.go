package link

import (
	"crypto/rand"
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

// grpcStream is either end of a gRPC stream.
type grpcStream interface {
	Send(*remotepb.Frame) error
	Recv() (*remotepb.Frame, error)
	SendMsg(any) error
	RecvMsg(any) error
}

// A session is the control stream and data lanes of one connection. A listening node is
// dialed for everything except replies, so two listening nodes have two sessions. A
// client's single session serves both directions.
type session struct {
	Peer
	endpoint          *Endpoint
	secret            string // presented by the peer to open a data lane
	link              *Link  // queues messages for the peer; nil if they use another session
	replies           *Link  // queues replies to this session's requests; set only if link is nil
	control           signalQueue
	lastHeard         atomic.Int64   // when the last frame arrived, on the Endpoint's clock
	skippedHeartbeats int            // ticks since the last heartbeat; used only by beat
	openStreams       atomic.Int64   // streams on which the peer has not sent Goodbye
	failed            chan struct{}  // closed when the session fails
	ended             chan struct{}  // closed when cleanup is complete
	laneReaders       sync.WaitGroup // data lane readers; none starts after the session fails

	mu       sync.Mutex
	err      error                    // why the session failed
	joined   [MaxLanes]bool           // lanes that the peer opened
	requests map[string]*actor.Future // requests in flight, by sender ID
	pruneAt  int                      // size at which completed requests are pruned
	watches  map[Watch]bool           // the peer's watches of local actors
}

func newSession(e *Endpoint, p Peer, l *Link, openStreams int) *session {
	s := &session{
		Peer: p, endpoint: e, link: l, secret: rand.Text(), control: signalQueue{limit: e.config.QueueBytes, wake: make(chan struct{}, 1)},
		failed: make(chan struct{}), ended: make(chan struct{}),
		requests: map[string]*actor.Future{}, pruneAt: 64, watches: map[Watch]bool{},
	}
	s.openStreams.Store(int64(openStreams))
	s.noteFrame()
	return s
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

// noteFrame records that a frame has arrived. silence returns the time since the last one.
func (s *session) noteFrame() { s.lastHeard.Store(int64(s.endpoint.elapsed())) }

func (s *session) silence() time.Duration {
	return s.endpoint.elapsed() - time.Duration(s.lastHeard.Load())
}

// heartbeatDue reports whether a heartbeat should be sent on this tick, which is the case if half
// of the peer's timeout would pass before the next one. Other traffic does not count,
// because a large message may take longer than that to arrive.
func (s *session) heartbeatDue() bool {
	s.skippedHeartbeats++
	if s.endpoint.config.AdaptiveHeartbeat && 2*time.Duration(s.skippedHeartbeats+1)*s.endpoint.config.Heartbeat <= s.silenceTimeout {
		return false
	}
	s.skippedHeartbeats = 0
	return true
}

// serveControl and serveLane start a stream's reader and writer. They exit when the
// session ends, and an error in either ends the session.
func (s *session) serveControl(st grpcStream) {
	s.serve(func() error { return s.readFrames(st, s.readControl) }, func() error { return s.control.runWriter(s, st) })
}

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
	s.serve(func() error {
		defer s.laneReaders.Done()
		return s.readFrames(st, s.laneReader())
	}, func() error { return s.sendLink().lanes[index].runWriter(s, st) })
}

func (s *session) serve(read, write func() error) {
	s.endpoint.goroutines.Go(func() { s.fail(read()) })
	s.endpoint.goroutines.Go(func() {
		if err := write(); err != nil {
			s.fail(err)
		}
	})
}

func (s *session) readFrames(st grpcStream, handle func(*incomingFrame) error) (err error) {
	defer s.endpoint.recoverPanic(&err)
	var frame incomingFrame
	defer frame.release()
	for {
		frame.release()
		err := st.RecvMsg(&frame)
		if err != nil {
			if status.Code(err) == codes.ResourceExhausted {
				s.endpoint.Reject("oversized frame")
			}
			return err
		}
		s.noteFrame()
		if !frame.Goodbye {
			err = handle(&frame)
		} else if s.openStreams.Add(-1) == 0 {
			err = wire.Fault(actor.ErrStopped, "%s has left", s.Address)
			if s.link != nil {
				s.link.close(err, 0)
			}
		}
		if err != nil {
			return err
		}
	}
}

// sendLink returns the link whose messages this session's lanes carry.
func (s *session) sendLink() *Link {
	if s.link != nil {
		return s.link
	}
	return s.replies
}

// laneReader returns the handler for a data lane's frames.
func (s *session) laneReader() func(*incomingFrame) error {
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

// fail ends the session with err, unless it has already ended.
func (s *session) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = err
		close(s.failed)
	}
}

// end cleans up a failed session. It fails unanswered requests with an unknown outcome
// and removes the peer's watches. It waits until all received messages have been
// delivered, so that messages on the next session cannot overtake them.
func (s *session) end() {
	s.mu.Lock()
	requests, watches := s.requests, s.watches
	s.requests, s.watches = nil, nil
	s.mu.Unlock()
	for _, f := range requests {
		f.Fail(s.unknownOutcomeError())
	}
	for w := range watches {
		s.endpoint.node.Unwatched(s.Address, w)
	}
	if s.replies != nil {
		s.endpoint.keepQueueForReconnect(s)
		s.replies.close(wire.Fault(wire.ErrUnreachable, "the connection to %s ended before the reply was sent: %s",
			s.Address, statusText(s.err)), 0)
	}
	s.laneReaders.Wait()
	s.endpoint.table.removeSession(s)
	close(s.ended)
}

// unknownOutcomeError returns the error for a request that was sent over a failed session.
func (s *session) unknownOutcomeError() error {
	<-s.failed
	// s.err may be the error for the messages that were still queued, but this one may have been delivered.
	why := strings.TrimPrefix(statusText(s.err), actor.ErrNotDelivered.Error()+": ")
	return wire.Fault(actor.ErrUnknownOutcome, "the connection to %s ended after the request was sent: %s", s.Address, why)
}

// trackRequests records the futures in a batch that is about to be written.
func (s *session) trackRequests(b *wire.Batch) {
	if len(b.Asks) == 0 {
		return
	}
	s.mu.Lock()
	ended := s.requests == nil
	for _, a := range b.Asks {
		if !ended {
			s.requests[b.SenderID(a)] = a.Future
		}
	}
	if len(s.requests) > s.pruneAt {
		for id, f := range s.requests {
			if f.Completed() {
				delete(s.requests, id)
			}
		}
		s.pruneAt = 64 + 2*len(s.requests)
	}
	s.mu.Unlock()
	for _, a := range b.Asks {
		if ended {
			a.Future.Fail(s.unknownOutcomeError())
		}
	}
}

// requestInFlight returns the future of a bounced request, or nil. Each copy of a broadcast may bounce.
func (s *session) requestInFlight(id string) *actor.Future {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests[id]
}
