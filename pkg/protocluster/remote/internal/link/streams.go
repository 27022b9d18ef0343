package link

import (
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// readyStreams schedules the replies of streaming calls, in which a grain sends a series of replies to one caller. In this file, a stream
// is such a call, and not a gRPC stream. Each link has one readyStreams.
//
// These replies never enter the lanes' queues, because one update to many callers would fill those. They stay in their stream's own
// queue, until a lane's writer is ready to send them:
//
//  1. When a stream has replies, SendStream adds its queue to the list.
//  2. A writer takes replies from the first queue in the list, and collects them in a batch.
//  3. When that queue has supplied turnBytes, it moves to the end of the list. When it is empty, it leaves the list.
//
// Every reply is addressed to a future of its own, so the replies need no order on the network. Whichever lane is free may take the
// next one, and a stream is not limited to the flow-control window of one lane.
type readyStreams struct {
	wake chan struct{} // wakes one idle writer

	mu      sync.Mutex
	waiting []*StreamQueue // the streams that have replies; it is the first one's turn
	spent   int            // bytes that the first one has supplied in its turn
	closed  bool
}

// A StreamQueue holds the unsent replies of one stream.
type StreamQueue = grains.StreamQueue

// turnBytes is how much a stream may send in one turn. Turns are measured in bytes, because a stream of large replies would otherwise
// starve one of small replies.
const turnBytes = 16 << 10

// SendStream sends the replies in queue as fast as the connection takes them. It does not block.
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

// next takes a reply from the stream whose turn it is, and returns it with that stream's queue. The queue is nil if there is no reply.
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

// charge counts the size of an encoded reply toward the turn of its queue. The size is known only after next has returned, so that turn
// may be over already.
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

// endTurn removes the first stream from the list. The caller must hold rs.mu.
func (rs *readyStreams) endTurn() {
	rs.waiting[0] = nil
	rs.waiting = rs.waiting[1:]
	rs.spent = 0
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

// carriesStreams reports whether l sends the replies of streams. If there are several lanes, the first does not, because it carries the
// small replies of ordinary calls, which must not wait.
func (l *lane) carriesStreams() bool { return len(l.link.lanes) == 1 || l != l.link.lanes[0] }

// sendStreams sends one batch of the streams' replies, and reports whether it did. Only the lane's own goroutine may call it.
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
		return false, nil // b is dropped, and the streams' callers learn of that when the session ends
	}
	if w.streamBatch != nil { // the replies didn't all fit in b, so there may be work for another lane
		wakeUp(w.lane.link.streams.wake)
	}
	w.sending.Lock()
	defer w.sending.Unlock()
	return true, w.writeBatch(b)
}

// delaysLeaving reports whether b must be dropped so that the node can leave. A leaving node sends what it has left, but a stream may
// never end. So from then on, the streams may send only as many bytes as the link's queue can hold.
func (w *laneWriter) delaysLeaving(b *wire.Batch) bool {
	select {
	case <-w.endpoint.leaving:
		return w.lane.link.bytesSinceLeave.Add(int64(b.Size())) > int64(w.endpoint.config.QueueBytes)
	default:
		return false
	}
}

// nextStreamBatch collects replies until a batch is full or there are no more, and returns the batch. It returns nil if there are none.
func (w *laneWriter) nextStreamBatch() *wire.Batch {
	for {
		reply, queue := w.lane.link.streams.next()
		if queue == nil {
			partial := w.streamBatch
			w.streamBatch = nil
			return partial
		}
		if full := w.addReply(queue, reply); full != nil {
			return full
		}
	}
}

// addReply encodes a reply from queue, and adds it to w.streamBatch. If it doesn't fit, addReply begins a new batch with it, and returns
// the full one. Otherwise it returns nil.
func (w *laneWriter) addReply(queue *StreamQueue, reply grains.StreamReply) (full *wire.Batch) {
	e := w.endpoint
	buf := e.encodeBuffers.Get().(*[]byte)
	defer e.encodeBuffers.Put(buf)

	encoded := wire.EncodedMessage{Target: reply.To, Reply: true, Lend: e.lend}
	if err := encoded.Pack(e.config.Types, buf, reply.Message, e.config.MaxMessageBytes); err != nil {
		e.node.Undelivered(w.lane.link.address, wire.Message{To: reply.To, Message: reply.Message}, err)
		return nil
	}
	w.lane.link.streams.charge(queue, encoded.Size())
	if w.streamBatch == nil || !w.streamBatch.Fits(&encoded) {
		full = w.streamBatch
		w.streamBatch = e.batches.Get().(*wire.Batch)
	}
	w.streamBatch.Add(&encoded)
	if unused := encoded.Spare(); unused != nil { // a large reply has borrowed a buffer, which the batch has not taken
		e.buffers.Put(unused)
	}
	return full
}
