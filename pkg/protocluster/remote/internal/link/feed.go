package link

import (
	"hash/maphash"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A Feed holds the replies of a grain's stream. They never enter the send queue, which one update to many readers would fill.
// A lane's writer takes one from each feed in turn, and alternates between a batch of them and a queued batch.
type Feed = grains.Feed

// Feed sends the replies in f as fast as the connection takes them. It does not block.
func (l *Link) Feed(f *Feed) {
	lane := l.lanes[0]
	if others := l.lanes[1:]; len(others) > 0 { // the first lane carries the small replies of other calls
		lane = others[maphash.String(l.e.seed, f.Reader)%uint64(len(others))]
	}
	lane.addFeed(f)
	wakeUp(lane.wake)
}

func (l *lane) addFeed(f *Feed) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed != nil {
		f.Discard()
		return
	}
	l.feeds = append(l.feeds, f)
}

// nextReply takes a reply from the feed whose turn it is.
func (l *lane) nextReply() (r grains.FeedReply, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.feeds) == 0 {
		return r, false
	}
	f := l.feeds[0]
	l.feeds[0] = nil
	l.feeds = l.feeds[1:]
	r, more := f.Take()
	if more {
		l.feeds = append(l.feeds, f)
	}
	return r, true
}

// sendFeeds sends a batch from the lane's feeds, and reports whether there was one. Only the lane's writer may call it.
func (o *outlet) sendFeeds() (sent bool, err error) {
	b := o.gather()
	if b == nil {
		return false, nil
	}
	defer o.recycle(b)
	if o.delaysLeaving(b) {
		return false, nil // the end of the session interrupts the streams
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

// gather returns the next batch from the lane's feeds, or nil.
func (o *outlet) gather() (b *wire.Batch) {
	for b == nil {
		r, ok := o.lane.nextReply()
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
