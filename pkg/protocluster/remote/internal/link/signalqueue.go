package link

import (
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const maxText = 1 << 10 // maximum length of a signal's error text, in bytes

// A signalQueue holds the signals for a session's control stream.
type signalQueue struct {
	limit int           // in bytes, for bounces; other signals have a reserve of the same size
	beat  atomic.Bool   // a heartbeat is due
	wake  chan struct{} // wakes the writer

	mu      sync.Mutex
	signals []*remotepb.Signal
	bytes   int
	room    chan struct{} // closed by the next take; nil unless a bounce has been refused since the last
}

func sizeOf(s *remotepb.Signal) int {
	return wire.Overhead + len(s.To) + len(s.From) + len(s.Type) + len(s.Address) + len(s.Failure.GetText())
}

// push queues s. It returns false if the queue and its reserve are full.
func (o *signalQueue) push(s *remotepb.Signal) bool {
	defer wakeUp(o.wake)
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.add(s, o.limit)
}

// pushBounce queues s without using the reserve. If s does not fit, room is closed once the writer has made progress.
func (o *signalQueue) pushBounce(s *remotepb.Signal) (room <-chan struct{}, ok bool) {
	defer wakeUp(o.wake)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.add(s, 0) {
		return nil, true
	}
	if o.room == nil {
		o.room = make(chan struct{})
	}
	return o.room, false
}

// add queues s if the queue is below its limit plus reserve, so any signal fits in an empty one. The caller must hold o.mu.
func (o *signalQueue) add(s *remotepb.Signal, reserve int) bool {
	if o.bytes-reserve >= o.limit {
		return false
	}
	if f := s.Failure; f != nil && len(f.Text) > maxText {
		f.Text = strings.ToValidUTF8(f.Text[:maxText], "") + "…"
	}
	o.signals = append(o.signals, s)
	o.bytes += sizeOf(s)
	return true
}

// take removes and returns the signals for one frame.
func (o *signalQueue) take() []*remotepb.Signal {
	o.mu.Lock()
	defer o.mu.Unlock()
	n, bytes := 0, 0
	for n < min(len(o.signals), wire.BatchCount) && bytes < wire.BatchBytes {
		bytes += sizeOf(o.signals[n])
		n++
	}
	taken := o.signals[:n:n]
	o.signals = o.signals[n:]
	if len(o.signals) == 0 {
		o.signals = nil
	}
	o.bytes -= bytes
	if o.room != nil {
		close(o.room)
		o.room = nil
	}
	return taken
}

// write sends signals and heartbeats until the session ends or the node leaves.
func (o *signalQueue) write(s *session, st stream) error {
	for {
		if signals := o.take(); len(signals) > 0 || o.beat.Swap(false) {
			f := new(remotepb.Frame)
			if len(signals) > 0 {
				f.Signals, _ = proto.Marshal(&remotepb.Signals{Signals: signals}) // the strings are valid UTF-8
			}
			if err := st.Send(f); err != nil {
				return err
			}
			continue
		}
		select {
		case <-o.wake:
		case <-s.endpoint.leaving:
			return st.Send(&remotepb.Frame{Goodbye: true})
		case <-s.done:
			return nil
		}
	}
}
