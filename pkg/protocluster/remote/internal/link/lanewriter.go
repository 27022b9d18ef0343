package link

import (
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// directSendThreshold is the number of consecutive single-message frames after which senders write
// directly. A lower threshold would shrink the batches of concurrent senders. Sending directly whenever the link is
// idle gives an ask the same latency, and many callers less throughput.
const directSendThreshold = 16

// A laneWriter writes a lane's batches to one session. It is also the mem.BufferPool for its
// frames, which is how it learns that gRPC has written them.
type laneWriter struct {
	*session
	grpcStream
	lane *lane

	inFlight            atomic.Int32 // buffers that gRPC has not written yet
	sending             sync.Mutex   // held by the goroutine that is sending
	singleMessageFrames int          // consecutive single-message frames; guarded by sending
	streamBatch         *wire.Batch  // unsent replies from the streams, or nil; used only by the lane's writer
}

// trySendDirect reports whether the caller should send directly. If so, it has locked o.sending
// and the caller must call sendNow. Direct sending requires that no other goroutine is
// sending, that messages arrive one at a time, and that gRPC has written all earlier
// frames, so that it will not block.
func (w *laneWriter) trySendDirect() bool {
	if w == nil || w.inFlight.Load() > 0 || !w.sending.TryLock() {
		return false
	}
	if w.singleMessageFrames < directSendThreshold {
		w.sending.Unlock()
		return false
	}
	return true
}

// sendNow sends the next batch. It must be called after trySendDirect returns true.
func (w *laneWriter) sendNow() {
	_, more, err := w.sendAndUnlock()
	if err != nil {
		w.fail(err)
	}
	if more {
		wakeUp(w.lane.wake)
	}
}

// sendAndUnlock sends the next batch, if any, and reports whether more are queued. The caller must
// hold o.sending, which send unlocks.
func (w *laneWriter) sendAndUnlock() (sent, more bool, err error) {
	defer w.sending.Unlock()
	b, more := w.lane.pop()
	if b == nil {
		return false, false, nil
	}
	err = w.writeBatch(b)
	w.lane.link.queued.Add(-int64(b.Size()))
	w.recycle(b)
	return true, more, err
}

func (w *laneWriter) recycle(b *wire.Batch) {
	b.Reset()
	w.endpoint.batches.Put(b)
}

// close detaches o from its lane and waits for any send in progress.
func (w *laneWriter) close() {
	w.lane.setWriter(nil)
	w.sending.Lock()
	defer w.sending.Unlock()
}

// writeBatch passes b to gRPC.
func (w *laneWriter) writeBatch(b *wire.Batch) error {
	e := w.endpoint
	if b.Size() > max(w.maxMessageBytes, wire.BatchBytes) {
		w.lane.link.refuse(b, wire.Fault(wire.ErrTooLarge, "message of %d bytes exceeds the limit of %d on %s; raise "+
			"WithMaxMessageBytes there",
			b.Size(), w.maxMessageBytes, w.Address))
		return nil
	}
	b.Seal()
	w.trackRequests(b)
	w.singleMessageFrames++
	if b.Len() > 1 {
		w.singleMessageFrames = 0
	}
	frame := &outgoingFrame{pool: w}
	if size := b.PayloadSize(); size <= smallBuffer {
		frame.head = e.buffers.Get(b.FrameSize())
		*frame.head = b.AppendFrame((*frame.head)[:0])
	} else {
		frame.head = e.buffers.Get(b.FrameSize() - size)
		*frame.head = b.AppendHead((*frame.head)[:0])
		frame.payload = b.Detach()
		w.inFlight.Add(1)
	}
	w.inFlight.Add(1)
	return w.SendMsg(frame)
}

// Get implements mem.BufferPool.
func (w *laneWriter) Get(n int) *[]byte { return w.endpoint.buffers.Get(n) }

// Put implements mem.BufferPool.
func (w *laneWriter) Put(buf *[]byte) {
	w.inFlight.Add(-1)
	w.endpoint.buffers.Put(buf)
}
