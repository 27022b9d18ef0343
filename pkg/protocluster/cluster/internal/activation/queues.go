package activation

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// queues holds a FIFO queue of messages for each identity, and runs one task per queue to
// drain it.
type queues struct {
	tasks *background.Tasks
	empty func(ctx context.Context, id Identity)
	offer offerFunc

	mu      sync.Mutex
	waiting map[Identity]*queue // each entry has a running task
}

// An offerFunc tries to deliver e without queuing it. If it finds a recipient, err is the result.
type offerFunc func(id Identity, e actor.Envelope) (found bool, err error)

var errQueueFull = errors.New("activation: too many parked messages")

type queue struct {
	messages []actor.Envelope
	bytes    int // size of the messages, except those added by putBack
	takes    int // calls of take so far
}

// newQueues returns an empty set of queues. While an identity has messages, a task
// repeatedly calls empty, which should remove them with take.
func newQueues(tasks *background.Tasks, empty func(ctx context.Context, id Identity), offer offerFunc) *queues {
	return &queues{tasks: tasks, empty: empty, offer: offer, waiting: make(map[Identity]*queue)}
}

// add appends e, which has the given size, to the queue of id, unless offer finds a recipient. No call of take
// comes between the two. It fails if hasRoom returns false or the tasks have been stopped.
func (q *queues) add(id Identity, e actor.Envelope, size int, hasRoom func(*queue) bool) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if found, err := q.offer(id, e); found {
		return err
	}
	w := q.open(id)
	switch {
	case w == nil:
		return roster.ErrClosed
	case !hasRoom(w):
		return errQueueFull
	}
	w.messages, w.bytes = append(w.messages, e), w.bytes+size
	return nil
}

// putBack inserts es at the front of the queue of id, even if it is full. It returns false if the tasks have
// been stopped.
func (q *queues) putBack(id Identity, es []actor.Envelope) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	w := q.open(id)
	if w != nil {
		w.messages = append(es, w.messages...)
	}
	return w != nil
}

// take removes and returns the messages queued for id.
func (q *queues) take(id Identity) (es []actor.Envelope) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if w := q.waiting[id]; w != nil {
		es, *w = w.messages, queue{takes: w.takes + 1}
	}
	return es
}

// takeRequests removes and returns the queued messages for id whose callers are waiting.
func (q *queues) takeRequests(id Identity) (requests []actor.Envelope) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if w := q.waiting[id]; w != nil {
		w.messages = slices.DeleteFunc(w.messages, func(e actor.Envelope) bool {
			if isFuture(e.Sender) {
				requests = append(requests, e)
			}
			return isFuture(e.Sender)
		})
	}
	return requests
}

// status reports whether id has queued messages, and how often its queue has been taken. Only the
// queue's task may call it.
func (q *queues) status(id Identity) (waiting bool, takes int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	w := q.waiting[id]
	return len(w.messages) > 0, w.takes
}

// open returns the queue of id, and ensures that a task is draining it. It returns nil if the tasks have
// been stopped. q.mu must be held.
func (q *queues) open(id Identity) *queue {
	if w := q.waiting[id]; w != nil {
		return w
	}
	if q.tasks.Go("deliver", func(ctx context.Context) {
		for q.hasMessages(id) {
			q.empty(ctx, id)
		}
	}) == nil {
		return nil
	}
	q.waiting[id] = new(queue)
	return q.waiting[id]
}

// hasMessages reports whether id has queued messages. If it has none, it deletes the
// queue.
func (q *queues) hasMessages(id Identity) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting[id].messages) == 0 {
		delete(q.waiting, id)
		return false
	}
	return true
}
