package link

import (
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A StreamQueue holds the replies of a grain's stream. They never enter the send queue, which one update to many readers would fill.
// A lane's writer alternates between a batch of them and a queued batch.
type StreamQueue = grains.StreamQueue

// turnBytes is how much a stream may send in one turn. With turns of one reply, large messages would starve a stream of small ones.
const turnBytes = 16 << 10

// readyStreams gives a link's streams turns. Every reply has its own future, so whichever lane has room may
// take the next one, and a stream is not limited to the flow-control window of one lane.
type readyStreams struct {
	wake chan struct{} // wakes one idle writer

	mu      sync.Mutex
	waiting []*StreamQueue // those with replies, in the order of their turns
	spent   int            // bytes that the first of them has sent in its turn
	closed  bool
}

// SendStream sends the replies in f as fast as the connection takes them. It does not block.
func (l *Link) SendStream(queue *StreamQueue) {
	l.streams.add(queue)
	wakeUp(l.streams.wake)
}

func (rs *readyStreams) add(queue *StreamQueue) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.closed {
		queue.Discard()
		return
	}
	rs.waiting = append(rs.waiting, queue)
}

// next takes a reply from the stream whose turn it is. It returns a nil stream if there is none.
func (rs *readyStreams) next() (reply grains.StreamReply, queue *StreamQueue) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if len(rs.waiting) == 0 {
		return reply, nil
	}
	queue = rs.waiting[0]
	reply, more := queue.Take()
	if !more {
		rs.endTurn()
	}
	return reply, queue
}

// charge counts the size of an encoded reply toward the turn of f, unless that has ended.
func (rs *readyStreams) charge(queue *StreamQueue, size int) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if len(rs.waiting) == 0 || rs.waiting[0] != queue {
		return
	}
	rs.spent += size
	if rs.spent >= turnBytes {
		rs.endTurn()
		rs.waiting = append(rs.waiting, queue)
	}
}

func (rs *readyStreams) endTurn() {
	rs.waiting[0] = nil
	rs.waiting, rs.spent = rs.waiting[1:], 0
}

// close discards the replies that are waiting, and all later ones.
func (rs *readyStreams) close() {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, queue := range rs.waiting {
		queue.Discard()
	}
	rs.waiting = nil
	rs.closed = true
}

// carriesStreams reports whether l sends from the streams. The first of several lanes is kept for the small replies of other calls.
func (l *lane) carriesStreams() bool { return len(l.link.lanes) == 1 || l != l.link.lanes[0] }

// sendStreams sends a batch from the link's streams, and reports whether there was one. Only the lane's writer may call it.
func (w *laneWriter) sendStreams() (sent bool, err error) {
	if !w.lane.carriesStreams() {
		return false, nil
	}
	b := w.nextStreamBatch()
	if b == nil {
		return false, nil
	}
	defer w.recycle(b)
	if w.delaysLeaving(b) {
		return false, nil // the end of the session interrupts the streams
	}
	if w.streamBatch != nil { // b is full, so there may be work for another lane
		wakeUp(w.lane.link.streams.wake)
	}
	w.sending.Lock()
	defer w.sending.Unlock()
	return true, w.writeBatch(b)
}

// delaysLeaving counts b if the node is leaving, and reports whether the streams have since supplied more than a full queue.
func (w *laneWriter) delaysLeaving(b *wire.Batch) bool {
	select {
	case <-w.endpoint.leaving:
		return w.lane.link.bytesSinceLeave.Add(int64(b.Size())) > int64(w.endpoint.config.QueueBytes)
	default:
		return false
	}
}

// nextStreamBatch returns the next batch from the link's streams, or nil.
func (w *laneWriter) nextStreamBatch() (b *wire.Batch) {
	for b == nil {
		reply, queue := w.lane.link.streams.next()
		if queue == nil {
			b = w.streamBatch
			w.streamBatch = nil
			break
		}
		b = w.addReply(queue, reply)
	}
	return b
}

// addReply encodes r, a reply of f, into o.gathered. If that takes a new batch, it returns the previous one.
func (w *laneWriter) addReply(queue *StreamQueue, reply grains.StreamReply) (full *wire.Batch) {
	e := w.endpoint
	buf := e.encodeBuffers.Get().(*[]byte)
	defer e.encodeBuffers.Put(buf)
	encoded := wire.EncodedMessage{Target: reply.To, Reply: true, Lend: e.lend}
	if err := encoded.Pack(e.config.Types, buf, reply.Message, e.config.MaxMessageBytes); err != nil {
		m := wire.Message{To: reply.To,
			Message: reply.Message}
		e.node.Undelivered(w.lane.link.address, m, err)
		return nil
	}
	w.lane.link.streams.charge(queue, encoded.Size())
	if w.streamBatch == nil || !w.streamBatch.Fits(&encoded) {
		full = w.streamBatch
		w.streamBatch = e.batches.Get().(*wire.Batch)
	}
	w.streamBatch.Add(&encoded)
	if spare := encoded.Spare(); spare != nil {
		e.buffers.Put(spare)
	}
	return full
}
