package activation

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// A direct request goes to the owner without a lookup, and waits there for its activation to start. If that is slow, the request is
// bounced: it returns unhandled, and its caller makes a lookup instead.

// ErrBounced reports that a direct request was bounced.
var ErrBounced = fmt.Errorf("cluster: the actor cannot be activated immediately: %w", actor.ErrNotDelivered)

// Attach delivers the direct request e, or buffers it until the activation has started.
// It returns false if the request must be bounced.
func (a *Activation) Attach(e actor.Envelope) bool {
	t := a.table
	t.mu.Lock()
	pid := a.pid
	ready := a.life.start == serving
	mayWait := !a.slow && len(a.waiting) < maxWaitingRequests
	taken := !a.life.ending() && (ready || mayWait)
	if taken && !ready {
		if a.waiting = append(a.waiting, e); len(a.waiting) == 1 {
			t.slowStarts.Watch(a)
		}
	}
	hook := a.hook
	t.mu.Unlock()
	switch {
	case taken && ready:
		_ = t.System.SendEnvelope(pid, e) // a full mailbox notifies the sender
	case taken && hook != nil:
		actor.Internal(hooks.Key{}).OnBehalf(*hook, e)
	}
	return taken
}

// bounceWaiting bounces the direct requests that are waiting for the given activations
// to start, and any that arrive before they have started.
func (t *Table) bounceWaiting(list []*Activation) {
	for _, a := range list {
		since := t.Failures.Seq() // before the start can fail
		t.mu.Lock()
		waiting := a.waiting
		a.waiting, a.slow = nil, true
		t.mu.Unlock()
		t.Buffer.Bounce(a.ID, waiting, ErrBounced, since)
	}
}

// MaxStartDelay is the longest time before a slow start is reported. The shortest is half of that.
const MaxStartDelay = 100 * time.Millisecond

// A slowDetector reports values of type V after a delay, with one shared timer instead of a
// timer for each. It is safe for concurrent use and never blocks.
type slowDetector[V any] struct {
	tasks  *background.Tasks
	report func(expired []V)

	mu         sync.Mutex
	young, old []V  // watched since the last tick, and in the period before it; the next tick reports the old ones
	running    bool // the timer task is running
}

// newSlowDetector returns a detector that calls report with the values whose delay has
// passed, whether or not their operations have finished. The calls come from a single task,
// which runs only while values are pending.
func newSlowDetector[V any](tasks *background.Tasks, report func(expired []V)) *slowDetector[V] {
	return &slowDetector[V]{tasks: tasks, report: report}
}

// Watch starts the delay for v. If the tasks have been stopped, v is never reported.
func (p *slowDetector[V]) Watch(v V) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running && p.tasks.Go("slowop", p.run) == nil {
		return
	}
	p.running = true
	p.young = append(p.young, v)
}

func (p *slowDetector[V]) run(ctx context.Context) {
	ticks := time.NewTicker(MaxStartDelay / 2)
	defer ticks.Stop()
	for more := true; more; {
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return
		}
		var expired []V
		if expired, more = p.advance(); len(expired) > 0 {
			p.report(expired)
		}
	}
}

// advance advances by one generation. It returns the expired values, and whether any remain.
func (p *slowDetector[V]) advance() (expired []V, more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	expired = p.old
	p.old = p.young
	p.young = nil
	p.running = len(p.old) > 0
	return expired, p.running
}

// Bounce notifies callers that their direct requests were not handled. If they should
// fall back to a lookup, since is the moment at which they began waiting.
// Otherwise it is 0.
func (mb *MessageBuffer) Bounce(id Identity, es []actor.Envelope, cause error, since FailureSeq) {
	for i, e := range es {
		if isFuture(e.Sender) && (actor.FutureOf(e.Sender) == nil || since != 0) {
			refusal := mb.Errors.Encode(cause) // this form distinguishes an ActivationError from other errors
			refusal.Failures = uint64(since)
			_ = mb.System.TrySend(e.Sender, refusal)
			continue
		}
		mb.refuse(id, es[i:i+1], cause)
	}
}
