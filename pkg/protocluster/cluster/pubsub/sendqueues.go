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
	sq := &sendQueues{ext: l, misses: &misses{node: l.node, topic: topic},
		queues: make(map[subscriber]*queue), streams: make(map[subscriber]*stream)}
	if topic != "" {
		self, _ := l.node.Self()
		sq.term = l.node.Internal(hooks.Key{}).Term()
		sq.member = self.ID
	}
	return sq
}

// isRevoked reports whether the member has lost the topic by its removal. The topic may since have published newer messages elsewhere.
func (sq *sendQueues) isRevoked() bool {
	return sq.term != 0 && sq.ext.node.Internal(hooks.Key{}).Term() > sq.term
}

// send sends or queues p for a virtual actor or a relay. It drops p if the queue is full.
func (sq *sendQueues) send(to subscriber, p *publication) {
	if sq.isFull(to) {
		why := actor.ErrMailboxFull
		if !to.relay && !isHosted(sq.ext.node, to.kind) {
			why = errUnhosted
		}
		sq.drop(to, 1, why)
		return
	}
	sq.sendReserved(to, p)
}

// sendReserved is like send, but ignores the queue's limits.
func (sq *sendQueues) sendReserved(to subscriber, p *publication) {
	if to.relay || sq.isBehind(to) || sq.isRevoked() {
		sq.enqueue(to, p)
		return
	}
	const wait = false
	switch err := p.sendTo(p.from, sq.ext.node, to.identity(), wait); {
	case err == nil:
	case mayPass(err):
		sq.enqueue(to, p)
	default:
		sq.drop(to, 1, err)
	}
}

func (sq *sendQueues) isFull(to subscriber) bool {
	limit := maxQueued
	if to.relay {
		limit = maxRelayed
	}
	sq.mu.Lock()
	defer sq.mu.Unlock()
	q := sq.queues[to]
	return q != nil && (len(q.messages) >= limit || q.bytes >= maxQueuedBytes)
}

// isBehind reports whether a new message for a receiver has to wait for others.
func (sq *sendQueues) isBehind(to subscriber) bool {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	return sq.queues[to] != nil || sq.follows(to)
}

// follows reports whether an earlier activation has messages for a receiver. The caller must hold sq.mu.
func (sq *sendQueues) follows(to subscriber) bool {
	return slices.ContainsFunc(sq.predecessors, func(b *predecessorQueue) bool { return b.has(to) })
}

// isFollowing is like follows, but takes sq.mu.
func (sq *sendQueues) isFollowing(to subscriber) bool {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	return sq.follows(to)
}

func (sq *sendQueues) enqueue(to subscriber, p *publication) {
	sq.mu.Lock()
	q, known := sq.queues[to]
	if !known {
		q = &queue{to: to}
		sq.queues[to] = q
	}
	if to.relay {
		sq.sendAhead(q, p)
	}
	q.messages = append(q.messages, p)
	q.bytes += p.size()
	sq.mu.Unlock()

	switch {
	case known:
	case to.relay:
		sq.ext.run("relay", func(ctx context.Context) { sq.drain(ctx, q) })
	default:
		sq.wake()
	}
}

// advance removes the first n messages of q, and returns the others. It removes q if there are none.
func (sq *sendQueues) advance(q *queue, n int) []*publication {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	for _, p := range q.messages[:n] {
		q.bytes -= p.size()
	}
	if q.to.relay {
		sq.streamTo(q.to).first += uint64(n)
		q.ahead = q.ahead[min(n, len(q.ahead)):]
	}
	clear(q.messages[:n])
	if q.messages = q.messages[n:]; len(q.messages) == 0 {
		delete(sq.queues, q.to)
	}
	return q.messages
}

// drop reports that a receiver misses n publications.
func (sq *sendQueues) drop(to subscriber, n int, why error) {
	sq.misses.note(to.String(), n, why)
	if !to.relay && errors.Is(why, errLeft) {
		sq.ext.lost.Add(int64(n))
	}
}

// dismiss makes the send queues give up on a virtual actor, or on a relay at its next failure.
func (sq *sendQueues) dismiss(to subscriber) {
	sq.mu.Lock()
	q := sq.queues[to]
	sq.mu.Unlock()
	if q == nil {
		return
	}

	q.dismissed.Store(true)
	if !to.relay {
		sq.wake()
	}
}

// await waits until the host of a virtual actor has confirmed its messages, or until ctx is done. They are kept either way.
func (sq *sendQueues) await(ctx context.Context, to subscriber) {
	for sq.queued(to) > 0 {
		if !background.Sleep(ctx, flushPoll) {
			return
		}
	}
	_ = sq.ext.node.Internal(hooks.Key{}).AwaitSends(ctx, to.identity())
}

// flush waits until the hosts of the given virtual actors and all relays have confirmed their messages, or until ctx is done.
// Afterward, a receiver has a queue for as long as any of its messages is unconfirmed.
func (sq *sendQueues) flush(ctx context.Context, virtual []subscriber) {
	for !sq.empty() {
		if !background.Sleep(ctx, flushPoll) {
			break
		}
	}
	node := sq.ext.node.Internal(hooks.Key{})
	for _, to := range virtual {
		if sq.queued(to) > 0 || node.AwaitSends(ctx, to.identity()) != nil {
			sq.enqueue(to, new(publication))
		}
	}
}

// queued returns the length of a receiver's queue.
func (sq *sendQueues) queued(to subscriber) int {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	if q := sq.queues[to]; q != nil {
		return len(q.messages)
	}
	return 0
}

func (sq *sendQueues) empty() bool {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	return len(sq.queues) == 0
}

// receivers returns the receivers that have a queue.
func (sq *sendQueues) receivers() []subscriber {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	return slices.Collect(maps.Keys(sq.queues))
}

// follow makes the receivers of b wait for it.
func (sq *sendQueues) follow(b *predecessorQueue) {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	sq.predecessors = append(sq.predecessors, b)
}

// predecessorQueues returns those that are not known to be delivered, and asks about them.
func (sq *sendQueues) predecessorQueues() []*predecessorQueue {
	sq.mu.Lock()
	defer sq.mu.Unlock()
	sq.predecessors = slices.DeleteFunc(sq.predecessors, (*predecessorQueue).poll)
	return slices.Clone(sq.predecessors)
}
