package link

import (
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A signalQueue holds the signals that wait to be sent on a session's control stream. Any goroutine may push one, and the stream's
// writer, runWriter, sends them in order.
//
// The queue is limited, in case the peer stops reading. A peer can cause any number of bounces, which report its undeliverable messages,
// so those may fill only the limit. The other signals, such as those of watches, also have a reserve of the same size.
type signalQueue struct {
	limit        int           // in bytes
	heartbeatDue atomic.Bool   // the writer must send a frame even if there are no signals
	wake         chan struct{} // wakes the writer

	mu      sync.Mutex
	signals []*remotepb.Signal
	bytes   int           // the total size of signals
	room    chan struct{} // closed when the writer next takes signals; nil unless a bounce has been refused since it last did
}

const maxErrorText = 1 << 10 // maximum length of a signal's error text, in bytes

// sizeOf estimates the encoded size of s, in bytes.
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

// pushBounce queues the bounce s, without using the reserve. If s does not fit, it returns a channel that is closed when it is worth
// trying again.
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

// add queues s, and reports whether it did. It refuses only if the queue has already reached its limit plus reserve, so even a large
// signal fits in an empty queue. It shortens a long error text. The caller must hold q.mu.
func (q *signalQueue) add(s *remotepb.Signal, reserve int) bool {
	if q.bytes-reserve >= q.limit {
		return false
	}

	if failure := s.Failure; failure != nil && len(failure.Text) > maxErrorText {
		failure.Text = strings.ToValidUTF8(failure.Text[:maxErrorText], "") + "…"
	}
	q.signals = append(q.signals, s)
	q.bytes += sizeOf(s)
	return true
}

// take removes and returns the oldest signals, as many as fit in one frame.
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
		q.signals = nil // frees the array
	}
	q.bytes -= bytes
	if q.room != nil {
		close(q.room)
		q.room = nil
	}
	return taken
}

// runWriter sends signals and heartbeats over st until the session s fails. If the node begins to leave, it ends with a Goodbye frame.
func (q *signalQueue) runWriter(s *session, st grpcStream) error {
	for {
		signals := q.take()
		mustSend := len(signals) > 0 || q.heartbeatDue.Swap(false)
		if mustSend {
			frame := new(remotepb.Frame) // an empty frame is a heartbeat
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
