package actor

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// This file protects virtual actors from overload. Without it, a queue that grows faster
// than it drains ends up starting every request just before its deadline, so that the
// actor does all the work and no caller gets a reply.
//
// While an actor has a backlog, it measures its pace, the time it takes per message. A
// request is rejected on arrival if the backlog would outlast its deadline, and again at
// the head of the queue if too little time is left. An actor without a backlog reads no
// clock and has no meter.

const (
	// The pace is the median of the last paceWindows windows, each at least paceWindow
	// long. Up to two slow messages or pauses therefore do not affect it.
	paceWindow  = 200 * time.Millisecond
	paceWindows = 5
	// warmUp is the number of messages in a row after which the measurement starts.
	warmUp = 4
	// fastStride is the number of messages per clock reading if they take under fastPace.
	fastStride = 16
	fastPace   = time.Millisecond
	// minWait is the shortest expected wait at which deadlines are checked.
	minWait = 20 * time.Millisecond
	// sustained is the number of rejections after which a backlog counts as sustained
	// overload. From then on the checks leave a safety margin, because other requests are
	// available to take the place of one that might be late.
	sustained = 8
	// margin is how many times slower than the pace a request may then be.
	margin = 3

	// One-way messages count toward the byte limit only if unweighed messages are already
	// queued, and only if they have at least minWeight bytes. The mailbox limit bounds the
	// smaller ones.
	unweighed = 16
	minWeight = 64
)

// A meter holds the load measurements of an actor that has had a backlog.
type meter struct {
	bytes    atomic.Int64 // total size of the queued *weighed messages
	pace     atomic.Int64 // nanoseconds per message; 0 if deadlines are not being checked
	fetched  atomic.Int64 // length of cell.run at the last clock reading
	rejected atomic.Int64 // requests rejected during the current backlog

	turn windows // only the current turn accesses it
}

// windows measures the pace during one backlog.
type windows struct {
	began   time.Time // start of the current window; zero if the measurement has not started
	handled int32     // messages in the current window, including those that cell.countdown is counting
	paces   [paceWindows]time.Duration
}

// A weighed is a queued one-way message that counts toward meter.bytes.
type weighed struct {
	message any
	size    int64
}

// unwrapped returns the message that was sent, given an item of a mailbox.
func unwrapped(item any) any {
	switch m := item.(type) {
	case *weighed:
		return m.message
	case *tick:
		return m.message
	}
	return item
}

// queued returns the approximate number of messages in a local actor's mailbox. It may
// omit up to a few hundred messages that the actor has dequeued as a batch.
func (s *System) queued(pid *PID) int {
	if c := s.local(pid); c != nil {
		return c.queued()
	}
	return 0
}

func (c *cell) queued() int {
	n := c.user.Len()
	if m := c.meter.Load(); m != nil {
		n += int(m.fetched.Load())
	}
	return n
}

func (c *cell) ensureMeter() *meter {
	if c.meter.Load() == nil {
		c.meter.CompareAndSwap(nil, new(meter))
	}
	return c.meter.Load()
}

// unchecked returns the queue length up to which a message from sender is accepted without
// calling screen.
func (c *cell) unchecked(sender *PID) int {
	switch n := c.checkFrom.Load(); {
	case n == 0:
		return defaultMailboxLimit
	case sender == nil:
		return unweighed
	default:
		return int(max(n, 0))
	}
}

// screen decides whether a message may join a backlog, and returns the item to queue.
func (c *cell) screen(e Envelope) (item any, err error) {
	if _, own := e.Message.(*tick); own || grains.IsPrivate(e.Message) {
		return e.Message, nil
	}
	m := c.ensureMeter()
	if e.Sender == nil {
		return c.weigh(m, e.Message)
	}
	pace := time.Duration(m.pace.Load())
	left, ok := attached{e.Sender, e.Meta}.timeLeft()
	if pace == 0 || !ok {
		return e.Message, nil
	}
	wait, need := pace*time.Duration(c.queued()), pace
	if m.rejected.Load() >= sustained {
		need = margin*pace + left/4
	}
	if wait > 0 && wait+need > left {
		return nil, c.tooLate(m, wait)
	}
	return e.Message, nil
}

// weigh counts a one-way message toward the byte limit, or rejects it.
func (c *cell) weigh(m *meter, message any) (item any, err error) {
	policy := c.props.shedding
	size := int64(policy.Size(message))
	if size < minWeight {
		return message, nil
	}
	if total := m.bytes.Add(size); total > int64(policy.MaxBytes) && total > size {
		m.bytes.Add(-size)
		policy.Shed()
		return nil, &RejectedError{
			Reason: fmt.Errorf("%w: queued one-way messages exceed %d bytes; send fewer, or raise cluster.WithMaxQueuedBytes",
				ErrOverloaded, policy.MaxBytes),
			RetryAfter: minWait,
		}
	}
	return &weighed{message, size}, nil
}

// release stops counting item toward the byte limit, and returns its message.
func (c *cell) release(item any) any {
	if w, ok := item.(*weighed); ok {
		c.meter.Load().bytes.Add(-w.size)
		return w.message
	}
	return item
}

// timeLeft returns the time until the deadline of a request. It returns false if no caller
// is waiting with a deadline.
func (a attached) timeLeft() (time.Duration, bool) {
	if a.meta == nil || a.meta.Deadline.IsZero() || !a.sender.IsFuture() {
		return 0, false
	}
	return time.Until(a.meta.Deadline), true
}

// shed rejects the current message if it is a request with too little time left, and
// reports whether it did. The last message is never rejected, since none would benefit.
func (c *cell) shed(message any, with attached) bool {
	m := c.meter.Load()
	if m == nil || m.pace.Load() == 0 {
		return false
	}
	left, ok := with.timeLeft()
	if !ok {
		return false
	}
	pace, behind := time.Duration(m.pace.Load()), c.run.Len()+c.user.Len()
	need, wait := pace, pace*time.Duration(behind)
	if m.rejected.Load() >= sustained {
		need = margin*pace + min(wait/16, minWait) // the second term allows for the network
	}
	if left >= need || behind == 0 || grains.IsPrivate(message) {
		return false
	}
	c.system.refuse(&c.pid, Envelope{message, with.sender, with.meta}, c.tooLate(m, wait))
	return true
}

// tooLate counts a rejected request and returns its error. The retry delay has jitter, so
// that rejected callers do not return together.
func (c *cell) tooLate(m *meter, wait time.Duration) error {
	m.rejected.Add(1)
	c.props.shedding.Shed()
	return &RejectedError{Reason: errTooLate, RetryAfter: backoff.Half(max(wait/2, minWait)).Round(time.Millisecond)}
}

var errTooLate = fmt.Errorf("%w: the request could not be answered before its deadline", ErrOverloaded)

// trackBacklog starts or stops the measurement after a fetch.
func (c *cell) trackBacklog() {
	switch {
	case c.run.Empty():
		c.stopMeasuring()
	case c.countdown == 0 && c.checkFrom.Load() != 0:
		c.countdown = warmUp
	}
}

// stopMeasuring discards the pace, which says little about the next backlog.
func (c *cell) stopMeasuring() {
	c.countdown = 0
	if m := c.meter.Load(); m != nil && !m.turn.began.IsZero() {
		m.turn = windows{}
		m.fetched.Store(0)
		m.rejected.Store(0)
		c.setPace(m, 0)
	}
}

// measure is called after each message that is handled during a backlog.
func (c *cell) measure() {
	if c.countdown--; c.countdown > 0 {
		return
	}
	m, now := c.ensureMeter(), time.Now()
	m.fetched.Store(int64(c.run.Len()))
	w := &m.turn
	c.countdown = 1
	if w.began.IsZero() {
		w.began, w.handled = now, 1
		return
	}
	elapsed := now.Sub(w.began)
	pace := elapsed / time.Duration(w.handled)
	if pace < fastPace {
		c.countdown = fastStride
	}
	if elapsed >= paceWindow {
		w.began, w.handled = now, 0
		copy(w.paces[1:], w.paces[:])
		w.paces[0] = pace
		c.endWindow(m)
	}
	w.handled += int32(c.countdown)
}

// endWindow publishes the pace.
func (c *cell) endWindow(m *meter) {
	sorted := m.turn.paces
	slices.Sort(sorted[:])
	pace := sorted[paceWindows/2] // zero until most of the windows have ended
	wait := pace * time.Duration(c.queued())
	c.props.shedding.Waiting(wait)
	if wait+pace < minWait || !c.props.shedding.Deadlines {
		pace = 0
	}
	c.setPace(m, pace)
}

// setPace turns the deadline checks on, or off if pace is zero.
func (c *cell) setPace(m *meter, pace time.Duration) {
	if m.pace.Swap(int64(pace)) == int64(pace) {
		return // do not write to the cache line that senders use
	}
	from := int32(defaultMailboxLimit)
	if pace > 0 {
		from = int32(min(minWait/pace, defaultMailboxLimit))
	}
	c.checkFrom.Store(cmp.Or(from, -1))
}
