package outbox

import "slices"

// An activation that has to move stays on its member while posted calls are in grain.Await. A further call that reaches Await
// is deferred: its work never begins, and it remains unfinished until the activation ends.

// Defer records that p is deferred, which frees its place for others. The dispatcher gets its answer when the activation ends.
func (in *Inbox) Defer(p *Attempt) {
	if p.place != nil {
		p.place.awaits()
		in.free(p)
	}
}

// HandOver tells the next activation about the messages that this one has read and not finished. After other moves, the sweeper
// does that when it sees the new view, but a stay ends long after that.
func (in *Inbox) HandOver() {
	left := slices.Clone(in.queue)
	for _, p := range in.unfinished {
		left = append(left, p)
	}
	var senders senderSet
	for _, p := range left {
		senders.add(p.From)
	}
	if len(left) > 0 {
		deliver(in.client.Node(), in.client.ID(), lookFor(senders.order...))
	}
}
