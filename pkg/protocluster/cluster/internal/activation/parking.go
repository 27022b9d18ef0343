package activation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// parkingLimit is the maximum number of parked messages per identity, not counting those
// returned by an activation.
const parkingLimit = 1024

// Parking buffers messages for actors that have just stopped or moved, and forwards them
// to the identity's next activation.
type Parking struct {
	*Config
	*queues

	failures *Failures
	shed     func(id Identity, e actor.Envelope) bool // see Table.Shed
}

func newParking(config *Config, failures *Failures, shed func(Identity, actor.Envelope) bool) *Parking {
	p := &Parking{Config: config, failures: failures, shed: shed}
	p.queues = newQueues(config.Forwarding, parkingLimit, p.deliver)
	return p
}

// Park parks a message addressed to a virtual actor that is not active on this node.
func (p *Parking) Park(grain string, e actor.Envelope) (taken bool) {
	id, ok := ParseGrain(grain)
	if !ok {
		return false
	}
	if _, pill := e.Message.(*actor.PoisonPill); pill {
		return true // it was meant for the activation that has already stopped
	}
	p.Forget(id, id.At(p.System.Address()))
	if pause, cause := p.failures.Last(id); pause > 0 && e.Sender.IsFuture() {
		p.refuse(id, []actor.Envelope{e}, cause) // the caller can back off and retry by itself
		return true
	}
	return p.shed(id, e) || p.add(id, e)
}

// requeue parks the messages that a stopped activation left unhandled, ahead of any that
// arrived later.
func (p *Parking) requeue(id Identity, es []actor.Envelope, progress bool) {
	back, many := nextHop(es, progress)
	p.refuse(id, many, errTooManyHops)
	if len(back) > 0 && !p.putBack(id, back) {
		p.refuse(id, back, roster.ErrClosed)
	}
}

// deliver forwards the messages parked for id.
func (p *Parking) deliver(ctx context.Context, id Identity) {
	err := p.Locate(ctx, id, func(pid *actor.PID) {
		for _, e := range p.take(id) {
			p.forward(id, pid, e)
		}
	})
	if err != nil {
		p.refuse(id, p.take(id), err)
	}
}

// forward sends e to the activation at pid. A request from another node is not forwarded
// to a third. It is rejected instead, so that the caller retries on the new host and can
// track the outcome. So is a request with an idempotency key, which that host might ignore.
func (p *Parking) forward(id Identity, pid *actor.PID, e actor.Envelope) {
	here, made := p.System.Address(), hopsOf(e)
	if pid.Address != here {
		made++
	}
	switch {
	case made > maxHops:
		p.refuse(id, []actor.Envelope{e}, errTooManyHops)
	case pid.Address != here && e.Sender.IsFuture() && (e.Sender.Address != here || HasKey(e)):
		p.refuse(id, []actor.Envelope{e}, fmt.Errorf("cluster: %s moved to %s", id.Text(), pid.Address))
	default:
		_ = p.System.SendEnvelope(pid, withHops(e, made)) // a rejection is reported to the sender
	}
}

// HasKey reports whether e has an idempotency key.
func HasKey(e actor.Envelope) bool { return e.Meta != nil && e.Meta.Header[grains.Key] != "" }

// refuse reports messages for id as not delivered, to their callers or as dead letters.
func (p *Parking) refuse(id Identity, es []actor.Envelope, cause error) {
	if !errors.Is(cause, actor.ErrNotDelivered) {
		cause = fmt.Errorf("%w: %w", actor.ErrNotDelivered, cause)
	}
	for _, e := range es {
		p.System.Internal(bridge.Key{}).Refuse(id.At(p.System.Address()), e, cause)
	}
}

// Bounce notifies callers that their direct requests were not handled. If they should
// fall back to a lookup, mark is the failure mark from when they began waiting.
// Otherwise it is 0.
func (p *Parking) Bounce(id Identity, es []actor.Envelope, cause error, mark uint64) {
	for i, e := range es {
		if e.Sender.IsFuture() && (actor.FutureOf(e.Sender) == nil || mark != 0) {
			refusal := p.Errors.Encode(cause) // this form distinguishes an ActivationError from other errors
			refusal.Failures = mark
			_ = p.System.TrySend(e.Sender, refusal)
			continue
		}
		p.refuse(id, es[i:i+1], cause)
	}
}

// A forwarded message carries a hop count in its header, so that nodes with different
// views cannot forward it forever.

const (
	// maxHops limits how often a message is forwarded between nodes, or returned by an
	// activation that stopped without handling anything.
	maxHops    = 16
	hopsHeader = "protocluster-hops"
)

// errTooManyHops is the error for a message that has exceeded maxHops.
var errTooManyHops = errors.New("cluster: message forwarded too many times, or every activation stopped before handling a message")

// hopsOf returns the hop count of e, or 0 if it is missing or malformed.
func hopsOf(e actor.Envelope) int {
	if e.Meta == nil {
		return 0
	}
	n, _ := strconv.Atoi(e.Meta.Header[hopsHeader])
	return n
}

// withHops returns e with its hop count set to n. It does not modify e.Meta.
func withHops(e actor.Envelope, n int) actor.Envelope {
	if hopsOf(e) == n {
		return e
	}
	meta := actor.Meta{Header: map[string]string{}}
	if e.Meta != nil {
		meta.Deadline, meta.Method = e.Meta.Deadline, e.Meta.Method
		maps.Copy(meta.Header, e.Meta.Header)
	}
	meta.Header[hopsHeader] = strconv.Itoa(n)
	e.Meta = &meta
	return e
}

// nextHop increments the hop counts of es, or resets them if the activation made
// progress. It returns the messages that exceed the limit separately.
func nextHop(es []actor.Envelope, progress bool) (next, many []actor.Envelope) {
	next = es[:0]
	for _, e := range es {
		n := hopsOf(e) + 1
		if progress {
			n = 0
		}
		if n > maxHops {
			many = append(many, e)
			continue
		}
		next = append(next, withHops(e, n))
	}
	return next, many
}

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

// hasMessages reports whether id has queued messages. If it has none, it deletes the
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
