package link

import (
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const maxErrorText = 1 << 10 // maximum length of a signal's error text, in bytes

// A signalQueue holds the signals for a session's control stream.
type signalQueue struct {
	limit        int           // in bytes, for bounces; other signals have a reserve of the same size
	heartbeatDue atomic.Bool   // a heartbeat is due
	wake         chan struct{} // wakes the writer

	mu      sync.Mutex
	signals []*remotepb.Signal
	bytes   int
	room    chan struct{} // closed by the next take; nil unless a bounce has been refused since the last
}

func sizeOf(s *remotepb.Signal) int {
	return wire.Overhead + len(s.To) + len(s.From) + len(s.Type) + len(s.Address) + len(s.Failure.GetText())
}

// push queues s. It returns false if the queue and its reserve are full.
func (q *signalQueue) push(s *remotepb.Signal) bool {
	defer wakeUp(q.wake)
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.add(s, q.limit)
}

// pushBounce queues s without using the reserve. If s does not fit, room is closed once the writer has made progress.
func (q *signalQueue) pushBounce(s *remotepb.Signal) (room <-chan struct{}, ok bool) {
	defer wakeUp(q.wake)
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.add(s, 0) {
		return nil, true
	}
	if q.room == nil {
		q.room = make(chan struct{})
	}
	return q.room, false
}

// add queues s if the queue is below its limit plus reserve, so any signal fits in an empty one. The caller must hold o.mu.
func (q *signalQueue) add(s *remotepb.Signal, reserve int) bool {
	if q.bytes-reserve >= q.limit {
		return false
	}
	if frame := s.Failure; frame != nil && len(frame.Text) > maxErrorText {
		frame.Text = strings.ToValidUTF8(frame.Text[:maxErrorText], "") + "…"
	}
	q.signals = append(q.signals, s)
	q.bytes += sizeOf(s)
	return true
}

// take removes and returns the signals for one frame.
func (q *signalQueue) take() []*remotepb.Signal {
	q.mu.Lock()
	defer q.mu.Unlock()
	n, bytes := 0, 0
	for n < min(len(q.signals), wire.BatchCount) && bytes < wire.BatchBytes {
		bytes += sizeOf(q.signals[n])
		n++
	}
	taken := q.signals[:n:n]
	q.signals = q.signals[n:]
	if len(q.signals) == 0 {
		q.signals = nil
	}
	q.bytes -= bytes
	if q.room != nil {
		close(q.room)
		q.room = nil
	}
	return taken
}

// runWriter sends signals and heartbeats until the session ends or the node leaves.
func (q *signalQueue) runWriter(s *session, st grpcStream) error {
	for {
		if signals := q.take(); len(signals) > 0 || q.heartbeatDue.Swap(false) {
			frame := new(remotepb.Frame)
			if len(signals) > 0 {
				frame.Signals, _ = proto.Marshal(&remotepb.Signals{Signals: signals}) // the strings are valid UTF-8
			}
			if err := st.Send(frame); err != nil {
				return err
			}
			continue
		}
		select {
		case <-q.wake:
		case <-s.endpoint.leaving:
			return st.Send(&remotepb.Frame{Goodbye: true})
		case <-s.failed:
			return nil
		}
	}
}
