package link

import (
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A laneWriter writes the batches of one lane to the gRPC stream of one session. Each batch of messages becomes one gRPC message, which is
// called a frame.
//
// Normally the lane's own goroutine does the writing. But when messages come one at a time, as from a single caller that waits for each
// reply, waking that goroutine only adds latency. The sender of a message may then write it directly, provided that this cannot block.
//
// gRPC's SendMsg only queues a frame, and blocks if too much is queued. A sender therefore writes directly only if gRPC's queue is empty.
// To know when it is, the laneWriter acts as the buffer pool of its frames: gRPC returns each buffer to the pool once it has written it.
type laneWriter struct {
	*session
	grpcStream
	lane *lane

	inFlight            atomic.Int32 // buffers that gRPC has not written yet
	sending             sync.Mutex   // held by the goroutine that is sending
	singleMessageFrames int          // how many of the latest frames in a row had only one message; guarded by sending
	streamBatch         *wire.Batch  // replies of streaming calls that are yet to be sent, or nil; only the lane's goroutine uses it
}

// directSendThreshold is the number of consecutive single-message frames after which senders write directly. With a lower threshold,
// they would also do so when there are many senders, whose messages are better sent in batches. Writing directly whenever the link is idle
// is no faster for a single caller, and lowers the throughput of many callers.
const directSendThreshold = 16

// trySendDirect reports whether a sender may write its message itself. If so, it has locked w.sending, and the sender must call sendNow.
// w is nil while the lane has no session.
func (w *laneWriter) trySendDirect() bool {
	if w == nil || w.inFlight.Load() > 0 { // with a frame still queued in gRPC, SendMsg could block
		return false
	}
	if !w.sending.TryLock() { // another goroutine is sending
		return false
	}
	if w.singleMessageFrames < directSendThreshold {
		w.sending.Unlock()
		return false
	}
	return true
}

// sendNow sends the next batch on a sender's goroutine, after trySendDirect has returned true. It leaves any further batches to the
// lane's goroutine.
func (w *laneWriter) sendNow() {
	_, more, err := w.sendAndUnlock()
	if err != nil {
		w.fail(err) // ends the session
	}
	if more {
		wakeUp(w.lane.wake)
	}
}

// sendAndUnlock sends the lane's next batch, and unlocks w.sending, which the caller must hold. It reports whether there was a batch, and
// whether more are queued.
func (w *laneWriter) sendAndUnlock() (sent, more bool, err error) {
	defer w.sending.Unlock()
	b, more := w.lane.pop()
	if b == nil {
		return false, false, nil
	}

	err = w.writeBatch(b)
	w.lane.link.queued.Add(-int64(b.Size())) // the batch no longer counts toward the bytes that wait in the link's lanes
	w.recycle(b)
	return true, more, err
}

// recycle returns a batch that has been written to the endpoint's pool of batches.
func (w *laneWriter) recycle(b *wire.Batch) {
	b.Reset()
	w.endpoint.batches.Put(b)
}

// close detaches w from its lane, so that no further sender finds it. It then waits for any send in progress, by taking w.sending.
func (w *laneWriter) close() {
	w.lane.setWriter(nil)
	w.sending.Lock()
	defer w.sending.Unlock()
}

// writeBatch encodes b as a frame, and passes that to gRPC. The caller must hold w.sending.
func (w *laneWriter) writeBatch(b *wire.Batch) error {
	// The peer may have a lower limit on the size of a message, w.maxMessageBytes, than this node. A batch exceeds wire.BatchBytes only if
	// it is a single large message. Refusing such a batch fails that message, but not the session.
	if b.Size() > max(w.maxMessageBytes, wire.BatchBytes) {
		w.lane.link.refuse(b, wire.Fault(wire.ErrTooLarge,
			"message of %d bytes exceeds the limit of %d on %s; raise WithMaxMessageBytes there", b.Size(), w.maxMessageBytes, w.Address))
		return nil
	}

	b.Seal()           // withdraws the requests whose callers have stopped waiting
	w.trackRequests(b) // the others fail if the session ends before their replies arrive

	w.singleMessageFrames++
	if b.Len() > 1 {
		w.singleMessageFrames = 0
	}

	// A small payload is copied into the frame's buffer. A large one stays in its own buffer, which gRPC takes over.
	buffers := &w.endpoint.buffers
	frame := &outgoingFrame{pool: w}
	if size := b.PayloadSize(); size <= smallBuffer {
		frame.head = buffers.Get(b.FrameSize())
		*frame.head = b.AppendFrame((*frame.head)[:0])
	} else {
		frame.head = buffers.Get(b.FrameSize() - size)
		*frame.head = b.AppendHead((*frame.head)[:0])
		frame.payload = b.Detach()
		w.inFlight.Add(1) // for the payload
	}
	w.inFlight.Add(1) // for the head
	return w.SendMsg(frame)
}

// Get implements mem.BufferPool.
func (w *laneWriter) Get(n int) *[]byte { return w.endpoint.buffers.Get(n) }

// Put implements mem.BufferPool. gRPC calls it when it has written buf.
func (w *laneWriter) Put(buf *[]byte) {
	w.inFlight.Add(-1)
	w.endpoint.buffers.Put(buf)
}
