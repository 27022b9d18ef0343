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
	stream
	lane *lane

	inFlight atomic.Int32 // buffers that gRPC has not written yet
	sending  sync.Mutex   // held by the goroutine that is sending
	singles  int          // consecutive single-message frames; guarded by sending
	gathered *wire.Batch  // unsent replies from the streams, or nil; used only by the lane's writer
}

// trySendDirect reports whether the caller should send directly. If so, it has locked o.sending
// and the caller must call sendNow. Direct sending requires that no other goroutine is
// sending, that messages arrive one at a time, and that gRPC has written all earlier
// frames, so that it will not block.
func (o *laneWriter) trySendDirect() bool {
	if o == nil || o.inFlight.Load() > 0 || !o.sending.TryLock() {
		return false
	}
	if o.singles < directSendThreshold {
		o.sending.Unlock()
		return false
	}
	return true
}

// sendNow sends the next batch. It must be called after trySendDirect returns true.
func (o *laneWriter) sendNow() {
	_, more, err := o.send()
	if err != nil {
		o.fail(err)
	}
	if more {
		wakeUp(o.lane.wake)
	}
}

// send sends the next batch, if any, and reports whether more are queued. The caller must
// hold o.sending, which send unlocks.
func (o *laneWriter) send() (sent, more bool, err error) {
	defer o.sending.Unlock()
	b, more := o.lane.pop()
	if b == nil {
		return false, false, nil
	}
	err = o.write(b)
	o.lane.link.queued.Add(-int64(b.Size()))
	o.recycle(b)
	return true, more, err
}

func (o *laneWriter) recycle(b *wire.Batch) {
	b.Reset()
	o.endpoint.batches.Put(b)
}

// close detaches o from its lane and waits for any send in progress.
func (o *laneWriter) close() {
	o.lane.setWriter(nil)
	o.sending.Lock()
	defer o.sending.Unlock()
}

// write passes b to gRPC.
func (o *laneWriter) write(b *wire.Batch) error {
	e := o.endpoint
	if b.Size() > max(o.limit, wire.BatchBytes) {
		o.lane.link.refuse(b, wire.Fault(wire.ErrTooLarge, "message of %d bytes exceeds the limit of %d on %s; raise "+
			"WithMaxMessageBytes there",
			b.Size(), o.limit, o.Address))
		return nil
	}
	b.Seal()
	o.track(b)
	o.singles++
	if b.Len() > 1 {
		o.singles = 0
	}
	f := &outbound{pool: o}
	if size := b.PayloadSize(); size <= smallBuffer {
		f.frame = e.buffers.Get(b.FrameSize())
		*f.frame = b.AppendFrame((*f.frame)[:0])
	} else {
		f.frame = e.buffers.Get(b.FrameSize() - size)
		*f.frame = b.AppendHead((*f.frame)[:0])
		f.payload = b.Detach()
		o.inFlight.Add(1)
	}
	o.inFlight.Add(1)
	return o.SendMsg(f)
}

// Get implements mem.BufferPool.
func (o *laneWriter) Get(n int) *[]byte { return o.endpoint.buffers.Get(n) }

// Put implements mem.BufferPool.
func (o *laneWriter) Put(piece *[]byte) {
	o.inFlight.Add(-1)
	o.endpoint.buffers.Put(piece)
}
