package link

import (
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A Feed holds the replies of a grain's stream. They never enter the send queue, which one update to many readers would fill.
// A lane's writer alternates between a batch of them and a queued batch.
type Feed = grains.Feed

// A feedQueue gives a link's feeds turns of one reply each. Every reply has its own future, so whichever lane has room may
// take the next one, and a stream is not limited to the flow-control window of one lane.
type feedQueue struct {
	wake chan struct{} // wakes one idle writer

	mu      sync.Mutex
	waiting []*Feed // those with replies, in the order of their turns
	closed  bool
}

// Feed sends the replies in f as fast as the connection takes them. It does not block.
func (l *Link) Feed(f *Feed) {
	l.feeds.add(f)
	wakeUp(l.feeds.wake)
}

func (q *feedQueue) add(f *Feed) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		f.Discard()
		return
	}
	q.waiting = append(q.waiting, f)
}

// next takes a reply from the feed whose turn it is.
func (q *feedQueue) next() (r grains.FeedReply, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return r, false
	}
	f := q.waiting[0]
	q.waiting[0] = nil
	q.waiting = q.waiting[1:]
	r, more := f.Take()
	if more {
		q.waiting = append(q.waiting, f)
	}
	return r, true
}

// close discards the replies that are waiting, and all later ones.
func (q *feedQueue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, f := range q.waiting {
		f.Discard()
	}
	q.waiting = nil
	q.closed = true
}

// carriesFeeds reports whether l sends from the feeds. The first of several lanes is kept for the small replies of other calls.
func (l *lane) carriesFeeds() bool { return len(l.link.lanes) == 1 || l != l.link.lanes[0] }

// sendFeeds sends a batch from the link's feeds, and reports whether there was one. Only the lane's writer may call it.
func (o *outlet) sendFeeds() (sent bool, err error) {
	if !o.lane.carriesFeeds() {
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
		wakeUp(o.lane.link.feeds.wake)
	}
	o.sending.Lock()
	defer o.sending.Unlock()
	return true, o.write(b)
}

// delaysLeaving counts b if the node is leaving, and reports whether the feeds have since supplied more than a full queue.
func (o *outlet) delaysLeaving(b *wire.Batch) bool {
	select {
	case <-o.e.leaving:
		return o.lane.link.parting.Add(int64(b.Size())) > int64(o.e.config.QueueBytes)
	default:
		return false
	}
}

// gather returns the next batch from the link's feeds, or nil.
func (o *outlet) gather() (b *wire.Batch) {
	for b == nil {
		r, ok := o.lane.link.feeds.next()
		if !ok {
			b = o.gathered
			o.gathered = nil
			break
		}
		b = o.addReply(r)
	}
	return b
}

// addReply encodes r into o.gathered. If that takes a new batch, it returns the previous one.
func (o *outlet) addReply(r grains.FeedReply) (full *wire.Batch) {
	e := o.e
	buf := e.parcels.Get().(*[]byte)
	defer e.parcels.Put(buf)
	p := wire.Parcel{Target: r.To, Reply: true, Lend: e.lend}
	if err := p.Pack(e.config.Types, buf, r.Message, e.config.MaxMessageBytes); err != nil {
		m := wire.Message{To: r.To}
		m.Message = r.Message
		e.node.Undelivered(o.lane.link.address, m, err)
		return nil
	}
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
