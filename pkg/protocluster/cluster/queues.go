package cluster

import (
	"context"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// queues holds a FIFO queue of messages for each identity, and runs one task per queue to
// drain it.
type queues struct {
	tasks *background.Tasks
	empty func(ctx context.Context, id Identity)
	limit int

	mu      sync.Mutex
	waiting map[Identity][]actor.Envelope // each entry has a running task
}

// newQueues returns an empty set of queues. While an identity has messages, a task
// repeatedly calls empty, which should remove them with take. Each queue holds up to
// limit messages, not counting those added by putBack.
func newQueues(tasks *background.Tasks, limit int, empty func(ctx context.Context, id Identity)) *queues {
	return &queues{tasks: tasks, empty: empty, limit: limit, waiting: make(map[Identity][]actor.Envelope)}
}

// add appends e to the queue of id. It returns false if the queue is full or the tasks
// have been stopped.
func (q *queues) add(id Identity, e actor.Envelope) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting := q.waiting[id]
	if len(waiting) >= q.limit || !q.ensureTask(id) {
		return false
	}
	q.waiting[id] = append(waiting, e)
	return true
}

// putBack inserts es at the front of the queue of id. It returns false if the tasks have
// been stopped.
func (q *queues) putBack(id Identity, es []actor.Envelope) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.ensureTask(id) {
		return false
	}
	q.waiting[id] = append(es, q.waiting[id]...)
	return true
}

// take removes and returns the messages queued for id.
func (q *queues) take(id Identity) []actor.Envelope {
	q.mu.Lock()
	defer q.mu.Unlock()
	es := q.waiting[id]
	if len(es) > 0 {
		q.waiting[id] = nil
	}
	return es
}

// ensureTask ensures that a task is draining the queue of id. q.mu must be held.
func (q *queues) ensureTask(id Identity) bool {
	if _, busy := q.waiting[id]; busy {
		return true
	}
	if q.tasks.Go("deliver", func(ctx context.Context) {
		for q.hasMessages(id) {
			q.empty(ctx, id)
		}
	}) == nil {
		return false
	}
	q.waiting[id] = nil
	return true
}

// hasMessages reports whether id has queued messages. If it has none, occupied deletes the
// queue.
func (q *queues) hasMessages(id Identity) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting[id]) == 0 {
		delete(q.waiting, id)
		return false
	}
	return true
}
