package actor

import (
	"cmp"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// This file protects virtual actors from overload. Without it, a queue that grows faster
// than it drains ends up starting every request just before its deadline, so that the
// actor does all the work and no caller gets a reply.
//
// While an actor has a backlog, it measures its pace, the time it takes per message, and how
// long messages wait. Once a request has missed its deadline, others are rejected on arrival if
// the backlog would outlast theirs, and again at the head of the queue if too little time is
// left. An actor without a backlog reads no clock and has no meter.
//
// The meter in meter.go measures a mailbox, and package admission the queues that actors share.
// This file applies their decisions.

// A threshold is the queue length from which requests are screened. It is separate from
// the meter because every sender reads it.
type threshold struct {
	length atomic.Int32 // -1 if all requests are screened; 0 if the actor never sheds load
}

// enabled reports whether the actor sheds load.
func (t *threshold) enabled() bool { return t.length.Load() != 0 }

// set enables load shedding, and screens requests once n messages are queued.
func (t *threshold) set(n int32) { t.length.Store(cmp.Or(n, -1)) }

// unchecked returns the queue length up to which a message from sender is accepted without
// being screened.
func (t *threshold) unchecked(sender *PID) int {
	switch n := t.length.Load(); {
	case n == 0:
		return defaultMailboxLimit
	case sender == nil:
		return grains.Unweighed
	default:
		return int(max(n, 0))
	}
}

// queued returns the number of messages that wait for a local virtual actor. It misses
// a batch at the instant when the actor takes it from the mailbox.
func (s *System) queued(pid *PID) int {
	c := s.local(pid)
	if c == nil {
		return 0
	}
	return c.user.Len() + int(c.batched.Load())
}

// countBatch publishes the number of messages left in a virtual actor's batch. The meter's count
// would not do, because it changes only after a message, and not during the first few.
func (c *cell) countBatch() {
	if c.checkFrom.enabled() {
		c.batched.Store(int32(c.run.Len()))
	}
}

// ensureMeter returns the actor's meter, allocating it if necessary.
func (c *cell) ensureMeter() *meter {
	if c.meter.Load() == nil {
		c.meter.CompareAndSwap(nil, &meter{policy: c.props.shedding, queue: &c.user, checkFrom: &c.checkFrom})
	}
	return c.meter.Load()
}

// release stops counting item toward the byte limit, and returns its message.
func (c *cell) release(item any) any {
	if w, ok := item.(*weighed); ok {
		if w.size > 0 {
			c.meter.Load().bytes.Add(-w.size)
		}
		return w.message
	}
	return item
}

// shed reports whether to skip the current message, because it is a request whose caller has
// stopped waiting or that it has just rejected.
func (c *cell) shed(message any, with attached) bool {
	policy, m := c.props.shedding, c.meter.Load()
	if policy == nil {
		return with.expired()
	}
	if policy.Tick(message) {
		return false
	}
	if with.expired() {
		if left, ok := with.timeLeft(); m != nil && c.countdown != 0 {
			m.skip(ok && left <= 0)
		} else if ok && left <= 0 && policy.Deadlines {
			c.system.workers.Queue().Missed()
		}
		return true
	}
	if grains.IsPrivate(message) {
		return false
	}
	var err error
	if m != nil && m.pace.Load() != 0 {
		err = m.recheck(with, c.run.Len())
	}
	if err == nil {
		first := c.life.Number() <= 2 // it follows *Started, which ran for its sake
		err = admit(policy, with, admission.Request{Passed: true, Begun: first}, c.system.workers.Queue())
	}
	if err == nil {
		return false
	}
	if m != nil {
		m.skip(false)
	}
	c.system.refuse(&c.pid, Envelope{message, with.sender, with.meta}, err)
	return true
}

// admit returns an error if a request must not wait in q. The argument r lacks its deadline.
func admit(policy *grains.Shedding, with attached, r admission.Request, q *admission.Queue) error {
	if !q.Delayed() || !policy.Deadlines {
		return nil
	}
	var waits bool
	if r.Left, waits = with.timeLeft(); !waits {
		return nil
	}
	r.Nested = with.fromHandler()
	wait, ok := q.Admit(r)
	if ok {
		return nil
	}
	policy.Waiting(wait)
	return tooLate(policy, errBusy, wait)
}

// admitStart returns an error if a request must not cause the start of an actor with the given props.
func (s *System) admitStart(p *Props, e Envelope) error {
	policy, with := p.shedding, attached{e.Sender, e.Meta}
	r := admission.Request{Begun: policy.Tick(e.Message)}
	err := admit(policy, with, r, s.workers.Queue())
	if err != nil || policy.Store == nil {
		return err
	}
	save := r
	save.Ahead = policy.Store.Coming()
	if err := admit(policy, with, save, &policy.Store.Writes.Queue); err != nil {
		return err
	}
	return admit(policy, with, r, &policy.Store.Reads.Queue)
}

// fromHandler reports whether a handler has made the request.
func (a attached) fromHandler() bool {
	f := FutureOf(a.sender)
	return f != nil && f.requester.Load() != nil || a.meta.Header[grains.Callers] != ""
}

// tooLate counts a rejected request and returns its error. The retry delay has jitter, so
// that rejected callers do not return together.
func tooLate(policy *grains.Shedding, reason error, wait time.Duration) error {
	policy.Shed()
	return &RejectedError{Reason: reason, RetryAfter: backoff.Half(max(wait/2, minWait)).Round(time.Millisecond)}
}

var (
	errTooLate = fmt.Errorf("%w: the request could not be answered before its deadline", ErrOverloaded)
	errBusy    = fmt.Errorf("%w: the member or its database has more work than it can finish in time", ErrOverloaded)
)

// trackBacklog starts or stops the measurement after a fetch.
func (c *cell) trackBacklog() {
	switch {
	case c.run.Empty():
		c.stopMeasuring()
	case c.countdown == 0 && c.checkFrom.enabled():
		c.countdown = warmUp
	}
}

// stopMeasuring ends the measurement of the current backlog, if there is one.
func (c *cell) stopMeasuring() {
	c.countdown = 0
	if m := c.meter.Load(); m != nil && !m.turn.began.IsZero() {
		m.reset()
	}
}
