package membership

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
)

// reverseStream sends messages to a node over the stream that the node opened. Only one
// goroutine writes at a time. The stream's reader sends replies and acknowledgments
// itself, and a separate goroutine is started for other messages.
type reverseStream struct {
	*peers
	send       func(*seatpb.Frame) error // blocks if the node is not reading
	start      func(func())              // starts a goroutine owned by the stream
	superseded chan struct{}             // closed when the node opens another stream
	rejection  chan string               // receives the reason why the node is not admitted

	// The fields below are guarded by peers.mu.
	peer       *peer // nil before Hello and after close
	closed     bool
	heard      time.Time // when a frame last arrived
	asks       bool      // an urgent frame has been sent since then
	writing    bool      // a goroutine is writing
	since      time.Time // when the current write began
	arrived    uint64    // frames received
	told       uint64    // frames acknowledged
	owes       uint64    // frames that must be acknowledged immediately
	lastSender string    // the sender named in the last Hello sent
}

// openReverseStream returns the reverse stream of a stream. It carries no messages until attach
// is called.
func (l *peers) openReverseStream(send func(*seatpb.Frame) error, start func(func())) *reverseStream {
	return &reverseStream{peers: l, send: send, start: start, superseded: make(chan struct{}), rejection: make(chan string, 1)}
}

// attach routes messages for address over this stream. It replaces any earlier stream
// from that address, whose connection or process must have failed.
func (b *reverseStream) attach(address string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed || b.peer != nil {
		return
	}
	b.peer = b.to(address)
	if old := b.peer.reverse; old != nil {
		close(old.superseded)
		old.peer = nil
	}
	b.peer.reverse = b
}

// close stops using the stream. Queued messages fall back to an outgoing connection.
func (b *reverseStream) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	n := b.peer
	if n == nil {
		return
	}
	b.peer, n.reverse = nil, nil
	if len(n.queue) > 0 && !b.ended {
		b.dialed(n)
	} else if !n.runs {
		delete(b.open, n.address)
	}
}

// arrives records a received frame. It reports whether the caller must call write after
// handling the frame. If not, another goroutine is already writing.
func (b *reverseStream) arrives(f *seatpb.Frame) bool {
	now := time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.arrived++
	b.heard, b.asks = now, false
	if urgent(f) || b.arrived-b.told > maxUnacked/2 {
		b.owes = b.arrived
	}
	return b.begin(now)
}

// begin makes the caller the writer if there is none, and reports whether it did.
// peers.mu must be held.
func (b *reverseStream) begin(now time.Time) bool {
	if b.writing {
		return false
	}
	b.writing, b.since = true, now
	return true
}

// wake starts a writer if there is none. peers.mu must be held.
func (b *reverseStream) wake(now time.Time) {
	if b.begin(now) {
		b.start(func() { _ = b.write() }) // the reader reports any stream error
	}
}

// alive reports whether the stream appears healthy: the node was heard from recently and
// is reading. A node that owes no reply may be silent for one extra renewal interval,
// because a non-monitor hears from each voter only on every second renewal, and this node
// may itself be late. peers.mu must be held.
func (b *reverseStream) alive(now time.Time) bool {
	silent := now.Sub(b.heard)
	if !b.asks {
		silent -= b.renew
	}
	return silent <= b.stallTimeout && (!b.writing || now.Sub(b.since) <= b.stallTimeout)
}

// write sends frames until none are pending.
func (b *reverseStream) write() error {
	for f := b.next(); f != nil; f = b.next() {
		if err := b.send(f); err != nil {
			return err
		}
	}
	return nil
}

// next returns the next queued message, or a standalone acknowledgment if one is due. If
// it returns nil, the caller is no longer the writer.
func (b *reverseStream) next() *seatpb.Frame {
	now := time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	var f *seatpb.Frame
	if b.peer != nil {
		f = b.take(b.peer, now, &b.lastSender, func(p *queuedMessage) bool { return !p.dial })
	}
	if f == nil {
		if b.told >= b.owes {
			b.writing = false
			return nil
		}
		f = new(seatpb.Frame)
	}
	b.asks = b.asks || f.Content != nil && urgent(f)
	b.since, b.told = now, b.arrived
	f.Arrived = b.told
	return f
}
