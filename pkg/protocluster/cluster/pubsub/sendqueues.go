package pubsub

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

const (
	// A queue is full at maxQueued messages or maxQueuedBytes. The queues share their messages.
	maxQueued      = 4096
	maxQueuedBytes = 64 << 20
	// maxRelayed replaces maxQueued for a relay, whose queue also holds what is in flight.
	maxRelayed = 16 * maxQueued
	// flushPoll is how often a stopping topic checks whether its queues are empty.
	flushPoll = 2 * time.Millisecond
)

// A sendQueues sends publications to virtual actors and relays, and never blocks. A publication that can't leave at once
// waits in its receiver's queue, even after the topic has stopped. It is safe for concurrent use.
type sendQueues struct {
	ext    *extension
	misses *misses
	term   uint64 // in which its topic has started; zero if its receivers are topics
	member string // the ID of its member in that term

	mu           sync.Mutex
	queues       map[subscriber]*queue  // none is empty; a relay's has a goroutine, and the others share the pump
	streams      map[subscriber]*stream // for each relay
	predecessors []*predecessorQueue    // of the topic's previous activations; a receiver gets their messages first
	pumping      bool                   // the pump is running
	due          bool                   // it has to begin another round
}

type queue struct {
	to        subscriber
	messages  []*publication
	bytes     int
	ahead     []*actor.Future // a relay's replies to the first messages, which have left
	retry     retrier         // for a virtual actor's first message, or nil; only the pump uses it
	dismissed atomic.Bool     // its subscription has ended, and its receiver is gone
}

func newSendQueues(l *extension, topic string) *sendQueues {
	o := &sendQueues{ext: l, misses: &misses{node: l.node, topic: topic},
		queues: make(map[subscriber]*queue), streams: make(map[subscriber]*stream)}
	if topic != "" {
		self, _ := l.node.Self()
		o.term, o.member = l.node.Internal(hooks.Key{}).Term(), self.ID
	}
	return o
}

// isRevoked reports whether the member has lost the topic by its removal. The topic may since have published newer messages elsewhere.
func (o *sendQueues) isRevoked() bool {
	return o.term != 0 && o.ext.node.Internal(hooks.Key{}).Term() > o.term
}

// send sends or queues p for a virtual actor or a relay. It drops p if the queue is full.
func (o *sendQueues) send(to subscriber, p *publication) {
	if o.isFull(to) {
		why := actor.ErrMailboxFull
		if !to.relay && !isHosted(o.ext.node, to.kind) {
			why = errUnhosted
		}
		o.drop(to, 1, why)
		return
	}
	o.sendReserved(to, p)
}

// sendReserved is like send, but ignores the queue's limits.
func (o *sendQueues) sendReserved(to subscriber, p *publication) {
	if to.relay || o.isBehind(to) || o.isRevoked() {
		o.enqueue(to, p)
		return
	}
	const wait = false
	switch err := p.sendTo(p.from, o.ext.node, to.identity(), wait); {
	case err == nil:
	case mayPass(err):
		o.enqueue(to, p)
	default:
		o.drop(to, 1, err)
	}
}

func (o *sendQueues) isFull(to subscriber) bool {
	limit := maxQueued
	if to.relay {
		limit = maxRelayed
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	q := o.queues[to]
	return q != nil && (len(q.messages) >= limit || q.bytes >= maxQueuedBytes)
}

// isBehind reports whether a new message for a receiver has to wait for others.
func (o *sendQueues) isBehind(to subscriber) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.queues[to] != nil || o.follows(to)
}

// follows reports whether an earlier activation has messages for a receiver. The caller must hold o.mu.
func (o *sendQueues) follows(to subscriber) bool {
	return slices.ContainsFunc(o.predecessors, func(b *predecessorQueue) bool { return b.has(to) })
}

// isFollowing is like follows, but takes o.mu.
func (o *sendQueues) isFollowing(to subscriber) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.follows(to)
}

func (o *sendQueues) enqueue(to subscriber, p *publication) {
	o.mu.Lock()
	q, known := o.queues[to]
	if !known {
		q = &queue{to: to}
		o.queues[to] = q
	}
	if to.relay {
		o.sendAhead(q, p)
	}
	q.messages = append(q.messages, p)
	q.bytes += p.size()
	o.mu.Unlock()

	switch {
	case known:
	case to.relay:
		o.ext.run("relay", func(ctx context.Context) { o.drain(ctx, q) })
	default:
		o.wake()
	}
}

// advance removes the first n messages of q, and returns the others. It removes q if there are none.
func (o *sendQueues) advance(q *queue, n int) []*publication {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range q.messages[:n] {
		q.bytes -= p.size()
	}
	if q.to.relay {
		o.streamTo(q.to).first += uint64(n)
		q.ahead = q.ahead[min(n, len(q.ahead)):]
	}
	clear(q.messages[:n])
	if q.messages = q.messages[n:]; len(q.messages) == 0 {
		delete(o.queues, q.to)
	}
	return q.messages
}

// drop reports that a receiver misses n publications.
func (o *sendQueues) drop(to subscriber, n int, why error) {
	o.misses.note(to.String(), n, why)
	if !to.relay && errors.Is(why, errLeft) {
		o.ext.lost.Add(int64(n))
	}
}

// dismiss makes the send queues give up on a virtual actor, or on a relay at its next failure.
func (o *sendQueues) dismiss(to subscriber) {
	o.mu.Lock()
	q := o.queues[to]
	o.mu.Unlock()
	if q == nil {
		return
	}

	q.dismissed.Store(true)
	if !to.relay {
		o.wake()
	}
}

// await waits until the host of a virtual actor has confirmed its messages, or until ctx is done. They are kept either way.
func (o *sendQueues) await(ctx context.Context, to subscriber) {
	for o.queued(to) > 0 {
		if !background.Sleep(ctx, flushPoll) {
			return
		}
	}
	_ = o.ext.node.Internal(hooks.Key{}).AwaitSends(ctx, to.identity())
}

// flush waits until the hosts of the given virtual actors and all relays have confirmed their messages, or until ctx is done.
// Afterward, a receiver has a queue for as long as any of its messages is unconfirmed.
func (o *sendQueues) flush(ctx context.Context, virtual []subscriber) {
	for !o.empty() {
		if !background.Sleep(ctx, flushPoll) {
			break
		}
	}
	node := o.ext.node.Internal(hooks.Key{})
	for _, to := range virtual {
		if o.queued(to) > 0 || node.AwaitSends(ctx, to.identity()) != nil {
			o.enqueue(to, new(publication))
		}
	}
}

// queued returns the length of a receiver's queue.
func (o *sendQueues) queued(to subscriber) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	if q := o.queues[to]; q != nil {
		return len(q.messages)
	}
	return 0
}

func (o *sendQueues) empty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.queues) == 0
}

// receivers returns the receivers that have a queue.
func (o *sendQueues) receivers() []subscriber {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Collect(maps.Keys(o.queues))
}

// follow makes the receivers of b wait for it.
func (o *sendQueues) follow(b *predecessorQueue) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.predecessors = append(o.predecessors, b)
}

// predecessorQueues returns those that are not known to be delivered, and asks about them.
func (o *sendQueues) predecessorQueues() []*predecessorQueue {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.predecessors = slices.DeleteFunc(o.predecessors, (*predecessorQueue).poll)
	return slices.Clone(o.predecessors)
}
