package membership

import (
	"context"
	"errors"
	"io"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/parentlink"
)

const (
	maxStreams   = 10_000          // limit on incoming streams
	helloTimeout = 5 * time.Second // timeout for the first frame
	readTimeout  = 2 * idleAfter   // read timeout; a live peer closes an idle stream sooner
)

// Service receives messages from other nodes on behalf of a Membership. Register it
// before the gRPC server starts serving. It rejects all calls while no Membership is
// running. It is safe for concurrent use.
type Service struct {
	seatpb.UnimplementedSeatServer

	mu       sync.Mutex
	session  *session // nil unless a Membership is running
	streams  int
	rejected map[string]int

	received atomic.Uint64
}

// session binds a Service to one Membership.
type session struct {
	peers   *peers
	service *Service
	over    chan struct{} // closed when the Membership stops
	work    sync.WaitGroup
}

// NewService returns a Service for one node's gRPC server.
func NewService() *Service { return &Service{rejected: make(map[string]int)} }

// Desc returns the descriptor with which to register the Service.
func (s *Service) Desc() *grpc.ServiceDesc { return &seatpb.Seat_ServiceDesc }

// open starts a session for the Membership that owns l.
func (s *Service) open(l *peers) (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.session != nil {
		return nil, errors.New("membership: the Service is in use by another Membership; create one for each node")
	}
	s.session = &session{peers: l, service: s, over: make(chan struct{})}
	return s.session, nil
}

// close closes all streams and waits for their goroutines.
func (u *session) close() {
	u.service.mu.Lock()
	u.service.session = nil
	u.service.mu.Unlock()
	close(u.over)
	u.work.Wait()
}

// Tell implements seatpb.SeatServer.
func (s *Service) Tell(stream seatpb.Seat_TellServer) error {
	u, err := s.enter()
	if err != nil {
		return err
	}
	defer s.leave(u)
	in := &inStream{stream: stream, reverse: u.peers.openReverseStream(stream.Send, u.work.Go), quiet: time.NewTimer(helloTimeout)}
	in.inbound = inbound{listener: u.peers.listener, config: u.peers.config, service: s}
	defer in.quiet.Stop()
	defer in.reverse.close()
	ended := make(chan error, 1)
	u.work.Go(func() { ended <- in.read() }) // returns when the stream closes
	select {
	case err = <-ended:
	case <-in.quiet.C:
		err = s.violation("silent", codes.DeadlineExceeded, "timed out waiting for a frame")
	case <-in.reverse.superseded:
		err = status.Error(codes.Aborted, "membership: stream replaced by a newer one from the same node")
	case why := <-in.reverse.rejection:
		err = status.Error(codes.FailedPrecondition, why)
	case <-u.over:
		err = status.Error(codes.Unavailable, "membership: this node is leaving")
	}
	return err
}

// Ended implements seatpb.SeatServer.
func (s *Service) Ended(_ context.Context, e *seatpb.Ending) (*seatpb.Buried, error) {
	if len(e.GetSecret()) > parentlink.MaxSecret {
		return nil, s.violation("malformed", codes.InvalidArgument, "secret is %d bytes long; the limit is %d",
			len(e.GetSecret()), parentlink.MaxSecret)
	}
	u, err := s.enter()
	if err != nil {
		return nil, err
	}
	defer s.leave(u)
	return &seatpb.Buried{Members: uint32(u.peers.listener.handleExit(e.GetSecret()))}, nil
}

// enter registers a stream or unary call with the current session.
func (s *Service) enter() (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.session == nil:
		return nil, status.Error(codes.Unavailable, "membership: this node is not currently a member")
	case s.streams >= maxStreams:
		s.rejected["too many streams"]++
		return nil, status.Errorf(codes.ResourceExhausted, "membership: too many open streams (limit %d)", maxStreams)
	}
	s.streams++
	s.session.work.Add(1)
	return s.session, nil
}

func (s *Service) leave(u *session) {
	s.mu.Lock()
	s.streams--
	s.mu.Unlock()
	u.work.Done()
}

// violation counts a protocol violation and returns the status to send to the peer.
func (s *Service) violation(reason string, code codes.Code, format string, args ...any) error {
	s.mu.Lock()
	s.rejected[reason]++
	s.mu.Unlock()
	return status.Errorf(code, "membership: "+format, args...)
}

// report adds the counters to a Stats.
func (s *Service) report(to *Stats) {
	s.mu.Lock()
	defer s.mu.Unlock()
	to.Received, to.Rejected = s.received.Load(), maps.Clone(s.rejected)
}

// inStream is an incoming stream.
type inStream struct {
	inbound
	stream  seatpb.Seat_TellServer
	reverse *reverseStream
	quiet   *time.Timer // the read timeout
}

// read handles frames until the stream ends or the peer violates the protocol.
func (in *inStream) read() error {
	for {
		f, err := in.stream.Recv()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case status.Code(err) == codes.ResourceExhausted:
			return in.service.violation("oversized", codes.ResourceExhausted, "frame exceeds %d bytes", maxFrame)
		case err != nil:
			return err
		case proto.Size(f) > maxFrame:
			return in.service.violation("oversized", codes.ResourceExhausted, "frame exceeds %d bytes", maxFrame)
		}
		if err := in.hear(f); err != nil {
			return err
		}
		in.quiet.Reset(readTimeout)
	}
}

// hear handles a frame and sends any replies.
func (in *inStream) hear(f *seatpb.Frame) error {
	writes, greeted := in.reverse.arrives(f), in.from != nil
	if err := in.take(in.stream.Context(), f); err != nil {
		return err
	}
	if !greeted {
		in.reverse.attach(in.from.Address)
	}
	if writes {
		return in.reverse.write()
	}
	return nil
}
