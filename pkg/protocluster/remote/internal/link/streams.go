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
func (l *Link) SendStream(f *StreamQueue) {
	l.streams.add(f)
	wakeUp(l.streams.wake)
}

func (q *readyStreams) add(f *StreamQueue) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		f.Discard()
		return
	}
	q.waiting = append(q.waiting, f)
}

// next takes a reply from the stream whose turn it is. It returns a nil stream if there is none.
func (q *readyStreams) next() (r grains.StreamReply, f *StreamQueue) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return r, nil
	}
	f = q.waiting[0]
	r, more := f.Take()
	if !more {
		q.endTurn()
	}
	return r, f
}

// charge counts the size of an encoded reply toward the turn of f, unless that has ended.
func (q *readyStreams) charge(f *StreamQueue, size int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 || q.waiting[0] != f {
		return
	}
	q.spent += size
	if q.spent >= turnBytes {
		q.endTurn()
		q.waiting = append(q.waiting, f)
	}
}

func (q *readyStreams) endTurn() {
	q.waiting[0] = nil
	q.waiting, q.spent = q.waiting[1:], 0
}

// close discards the replies that are waiting, and all later ones.
func (q *readyStreams) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, f := range q.waiting {
		f.Discard()
	}
	q.waiting = nil
	q.closed = true
}

// carriesStreams reports whether l sends from the streams. The first of several lanes is kept for the small replies of other calls.
func (l *lane) carriesStreams() bool { return len(l.link.lanes) == 1 || l != l.link.lanes[0] }

// sendStreams sends a batch from the link's streams, and reports whether there was one. Only the lane's writer may call it.
func (o *laneWriter) sendStreams() (sent bool, err error) {
	if !o.lane.carriesStreams() {
		return false, nil
	}
	b := o.gather()
	if b == nil {
		return false, nil
	}
	defer o.recycle(b)
	if o.delaysLeaving(b) {
		return false, nil // the end of the session interrupts the streams
	}
	if o.gathered != nil { // b is full, so there may be work for another lane
		wakeUp(o.lane.link.streams.wake)
	}
	o.sending.Lock()
	defer o.sending.Unlock()
	return true, o.write(b)
}

// delaysLeaving counts b if the node is leaving, and reports whether the streams have since supplied more than a full queue.
func (o *laneWriter) delaysLeaving(b *wire.Batch) bool {
	select {
	case <-o.endpoint.leaving:
		return o.lane.link.bytesSinceLeave.Add(int64(b.Size())) > int64(o.endpoint.config.QueueBytes)
	default:
		return false
	}
}

// gather returns the next batch from the link's streams, or nil.
func (o *laneWriter) gather() (b *wire.Batch) {
	for b == nil {
		r, f := o.lane.link.streams.next()
		if f == nil {
			b = o.gathered
			o.gathered = nil
			break
		}
		b = o.addReply(f, r)
	}
	return b
}

// addReply encodes r, a reply of f, into o.gathered. If that takes a new batch, it returns the previous one.
func (o *laneWriter) addReply(f *StreamQueue, r grains.StreamReply) (full *wire.Batch) {
	e := o.endpoint
	buf := e.encodeBuffers.Get().(*[]byte)
	defer e.encodeBuffers.Put(buf)
	p := wire.EncodedMessage{Target: r.To, Reply: true, Lend: e.lend}
	if err := p.Pack(e.config.Types, buf, r.Message, e.config.MaxMessageBytes); err != nil {
		m := wire.Message{To: r.To,
			Message: r.Message}
		e.node.Undelivered(o.lane.link.address, m, err)
		return nil
	}
	o.lane.link.streams.charge(f, p.Size())
	if o.gathered == nil || !o.gathered.Fits(&p) {
		full = o.gathered
		o.gathered = e.batches.Get().(*wire.Batch)
	}
	o.gathered.Add(&p)
	if spare := p.Spare(); spare != nil {
		e.buffers.Put(spare)
	}
	return full
}
