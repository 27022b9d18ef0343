package link

import (
	"runtime"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// tinyReply is the size, in bytes, up to which a reply may use a reserve as large as the queue. The error that replaces a
// lost reply is that small, so it gets through when the queue is full.
const tinyReply = 1 << 10

// A lane is an ordered queue for the actors on one node whose IDs hash to it. The queue
// survives reconnects.
type lane struct {
	link       *Link
	wake       chan struct{} // signals that there is something to send
	writerSlot chan struct{} // semaphore held by the current writer

	mu          sync.Mutex
	queue       []*wire.Batch // all batches but the last are full
	writer      *laneWriter   // writes to the current session; nil without one
	closeReason error
}

// push queues m without blocking. When messages arrive one at a time, push also sends m,
// which avoids waking a writer goroutine on either side.
func (l *lane) push(m *wire.EncodedMessage) error {
	limit, size := int64(l.link.endpoint.config.QueueBytes), int64(m.Size())
	var reserve int64
	if m.Reply && size <= tinyReply {
		reserve = limit
	}
	if l.link.queued.Add(size)-reserve > limit {
		l.link.queued.Add(-size)
		return wire.Fault(actor.ErrMailboxFull, "the %d-byte send queue for %s is full; send less, or raise "+
			"WithQueueBytes", limit, l.link.address)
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
	writer := l.writer
	sendsDirectly := wasEmpty && writer.trySendDirect()
	l.mu.Unlock()

	switch {
	case sendsDirectly:
		writer.sendNow()
	case wasEmpty:
		wakeUp(l.wake)
	}
	return nil
}

// pop removes and returns the next batch, or nil.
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
	l.queue, l.closeReason = nil, reason
	return queue
}

func (l *lane) setWriter(writer *laneWriter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writer = writer
}

// runWriter sends from the queue and the streams until the session ends, or until the node is leaving and
// nothing is left to send.
func (l *lane) runWriter(s *session, st grpcStream) error {
	select {
	case l.writerSlot <- struct{}{}: // the previous session's writer has exited
		defer func() { <-l.writerSlot }()
	case <-s.failed:
		return nil
	}
	writer := &laneWriter{session: s, grpcStream: st, lane: l}
	l.setWriter(writer)
	defer writer.close()
	var streamReady <-chan struct{}
	if l.carriesStreams() {
		streamReady = l.link.streams.wake
	}
	leaving, finalRound := s.endpoint.leaving, false
	for !s.hasFailed() {
		runtime.Gosched() // let other senders add to the batch
		writer.sending.Lock()
		sent, _, err := writer.sendAndUnlock()
		if err != nil {
			return err
		}
		streamed, err := writer.sendStreams()
		if err != nil {
			return err
		}
		if sent || streamed {
			continue
		}
		if finalRound {
			writer.close()
			return st.Send(&remotepb.Frame{Goodbye: true})
		}
		select {
		case <-l.wake:
		case <-streamReady:
		case <-leaving:
			leaving, finalRound = nil, true
		case <-s.failed:
		}
	}
	return nil
}

func wakeUp(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
