package link

import (
	"runtime"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A lane is one of a link's queues of outgoing messages. Each has a gRPC stream of its own, so a large message delays only the messages
// in its own lane. All messages for one actor use the same lane, which keeps them in order.
//
// Senders call push, which adds the message to the last batch of the queue. While the link has a session, one goroutine, runWriter,
// sends the batches. Messages accumulate while it is sending, so the batches grow with the load. The queue outlives the session.
type lane struct {
	link       *Link
	wake       chan struct{} // tells the writer that there is something to send
	writerSlot chan struct{} // holds a value while a writer runs, so that the writers of two sessions never overlap

	mu          sync.Mutex
	queue       []*wire.Batch // oldest first; only the last one takes more messages
	writer      *laneWriter   // writes to the current session; nil without one
	closeReason error         // nil until the lane is closed
}

// A reply of up to tinyReply bytes may exceed the limit on queued bytes, until the queue has twice that size. If a larger reply doesn't
// fit, the error that its caller gets instead is that small, and so still gets through.
const tinyReply = 1 << 10

// push queues m without blocking. It fails if the lane is closed, or if the link has too many bytes queued.
func (l *lane) push(m *wire.EncodedMessage) error {
	limit := int64(l.link.endpoint.config.QueueBytes)
	size := int64(m.Size())
	var reserve int64
	if m.Reply && size <= tinyReply {
		reserve = limit
	}
	queued := l.link.queued.Add(size)
	if queued-reserve > limit {
		l.link.queued.Add(-size)
		return wire.Fault(actor.ErrMailboxFull, "the %d-byte send queue for %s is full; send less, or raise WithQueueBytes",
			limit, l.link.address)
	}

	l.mu.Lock()
	if err := l.closeReason; err != nil {
		l.mu.Unlock()
		return err
	}
	wasEmpty := len(l.queue) == 0
	if wasEmpty || !l.queue[len(l.queue)-1].Fits(m) {
		l.queue = append(l.queue, l.link.endpoint.batches.Get().(*wire.Batch))
	}
	l.queue[len(l.queue)-1].Add(m)

	// When messages come one at a time, batching gains nothing. The sender then writes m itself, which saves waking the writer.
	writer := l.writer
	sendsDirectly := wasEmpty && writer.trySendDirect()
	l.mu.Unlock()

	switch {
	case sendsDirectly:
		writer.sendNow()
	case wasEmpty: // otherwise an earlier push has woken the writer
		wakeUp(l.wake)
	}
	return nil
}

// pop removes and returns the oldest batch, or nil if there is none. more reports whether further batches are queued.
func (l *lane) pop() (b *wire.Batch, more bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queue) == 0 {
		return nil, false
	}
	b = l.queue[0]
	l.queue = slices.Delete(l.queue, 0, 1)
	return b, len(l.queue) > 0
}

// close makes the lane reject further messages with reason, and returns the queued
// batches.
func (l *lane) close(reason error) []*wire.Batch {
	l.mu.Lock()
	defer l.mu.Unlock()
	queue := l.queue
	l.queue = nil
	l.closeReason = reason
	return queue
}

func (l *lane) setWriter(writer *laneWriter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writer = writer
}

// runWriter sends the lane's messages over st until the session s fails. If the node begins to leave, it sends what is left, and ends
// with a Goodbye frame.
//
// It has two sources: the lane's queue, and the replies of streaming calls, which the link keeps apart. It alternates between them, so
// that neither can starve the other.
func (l *lane) runWriter(s *session, st grpcStream) error {
	// Wait for the previous session's writer to exit.
	select {
	case l.writerSlot <- struct{}{}:
		defer func() { <-l.writerSlot }()
	case <-s.failed:
		return nil
	}

	writer := &laneWriter{session: s, grpcStream: st, lane: l}
	l.setWriter(writer)
	defer writer.close()

	var streamReady <-chan struct{} // stays nil, and so never fires, if other lanes carry the streaming replies
	if l.carriesStreams() {
		streamReady = l.link.streams.wake
	}
	leaving := s.endpoint.leaving
	finalRound := false

	for !s.hasFailed() {
		runtime.Gosched() // lets other senders add to the batch

		writer.sending.Lock()
		sentQueued, _, err := writer.sendAndUnlock()
		if err != nil {
			return err
		}
		sentStreamed, err := writer.sendStreams()
		if err != nil {
			return err
		}
		if sentQueued || sentStreamed {
			continue
		}

		// There is nothing to send.
		if finalRound {
			writer.close() // no sender may write directly after the Goodbye
			return st.Send(&remotepb.Frame{Goodbye: true})
		}
		select {
		case <-l.wake:
		case <-streamReady:
		case <-leaving:
			leaving = nil
			finalRound = true
		case <-s.failed:
		}
	}
	return nil
}

// wakeUp wakes the goroutine that waits on wake, without blocking. The channel must have room for one value, which remembers the call
// if that goroutine is busy.
func wakeUp(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
