package actor

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/mpsc"
)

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

	// One-way messages count toward the byte limit only if they have at least minWeight
	// bytes. The mailbox limit bounds the smaller ones.
	minWeight = 64
)

// A meter measures the load of an actor that has had a backlog, and decides which messages
// to reject. Any goroutine may call queued and screen. Only the actor's current turn may
// call recheck, skip, measure and reset.
type meter struct {
	bytes    atomic.Int64 // total size of the queued *weighed messages
	pace     atomic.Int64 // nanoseconds per message; 0 if deadlines are not being checked
	fetched  atomic.Int64 // messages left in the actor's batch at the last clock reading
	delay    atomic.Int64 // nanoseconds that a message has waited at most during the current backlog
	rejected atomic.Int64 // requests that were rejected or have expired during it

	policy    *grains.Shedding
	queue     *mpsc.Queue[any, attached] // used only for its length
	checkFrom *threshold                 // follows the pace

	turn windows // only the current turn accesses it
}

// windows measures the pace during one backlog.
type windows struct {
	began   time.Time // start of the current window; zero if the measurement has not started
	handled int32     // messages in the current window, including those up to the next clock reading
	paces   [paceWindows]time.Duration

	stride int16     // messages between the last clock reading and the next
	marked time.Time // when the message whose wait is being measured was last in the queue
	ahead  int       // messages still ahead of it
}

// A weighed is a queued message that counts toward meter.bytes, or whose wait is measured.
type weighed struct {
	message any
	size    int64         // zero if it does not count
	arrived time.Duration // see cell.stamped; zero if the wait is not measured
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

// queued returns the approximate length of the backlog.
func (m *meter) queued() int { return m.queue.Len() + int(m.fetched.Load()) }

// screen decides whether a message may join the backlog, and returns the item to queue.
func (m *meter) screen(e Envelope) (item any, err error) {
	if _, own := e.Message.(*tick); own || grains.IsPrivate(e.Message) {
		return e.Message, nil
	}
	if e.Sender == nil {
		return m.weigh(e.Message)
	}
	pace := time.Duration(m.pace.Load())
	left, ok := attached{e.Sender, e.Meta}.timeLeft()
	if pace == 0 || !ok || m.rejected.Load() == 0 || m.policy.Tick(e.Message) {
		return e.Message, nil
	}
	wait, need := pace*time.Duration(m.queued()), pace
	if m.rejected.Load() >= sustained {
		need = margin*pace + left/4
	} else { // the queued messages may be much cheaper than those that set the pace
		wait = min(wait, time.Duration(m.delay.Load()))
	}
	if wait > 0 && wait+need > left {
		return nil, m.tooLate(wait)
	}
	return e.Message, nil
}

// weigh counts a one-way message toward the byte limit, or rejects it.
func (m *meter) weigh(message any) (item any, err error) {
	item, size, total := m.charge(message)
	if total > int64(m.policy.MaxBytes) && total > size {
		m.bytes.Add(-size)
		m.policy.Shed()
		return nil, &RejectedError{
			Reason: fmt.Errorf("%w: queued one-way messages exceed %d bytes; send fewer, or raise cluster.WithMaxQueuedBytes",
				ErrOverloaded, m.policy.MaxBytes),
			RetryAfter: minWait,
		}
	}
	return item, nil
}

// charge counts a message toward the byte limit, without checking the limit. It returns the item to
// queue, the bytes counted and the new total. Both are zero if the message is too small to count.
func (m *meter) charge(message any) (item any, size, total int64) {
	size = int64(m.policy.Size(message))
	if size < minWeight {
		return message, 0, 0
	}
	return &weighed{message: message, size: size}, size, m.bytes.Add(size)
}

// recheck returns an error if the message at the head of the backlog is a request with too
// little time left. fetched is the number of messages behind it in the actor's batch. The
// last message is never rejected, since none would benefit.
func (m *meter) recheck(with attached, fetched int) error {
	left, ok := with.timeLeft()
	if !ok || m.rejected.Load() == 0 {
		return nil
	}
	pace, behind := time.Duration(m.pace.Load()), fetched+m.queue.Len()
	need, wait := pace, pace*time.Duration(behind)
	if m.rejected.Load() >= sustained {
		need = margin*pace + min(wait/16, minWait) // the second term allows for the network
	}
	if left >= need || behind == 0 {
		return nil
	}
	return m.tooLate(wait)
}

// timeLeft returns the time until the deadline of a request. It returns false if no caller
// is waiting with a deadline.
func (a attached) timeLeft() (time.Duration, bool) {
	if a.meta == nil || a.meta.Deadline.IsZero() || !a.sender.IsFuture() {
		return 0, false
	}
	return time.Until(a.meta.Deadline), true
}

// tooLate counts a rejected request and returns its error.
func (m *meter) tooLate(wait time.Duration) error {
	m.rejected.Add(1)
	return tooLate(m.policy, errTooLate, wait)
}

// skip records that a message has left the backlog unhandled, and whether it had missed its deadline.
func (m *meter) skip(missed bool) {
	if m.turn.ahead--; missed {
		m.rejected.Add(1)
	}
}

// measure reads the clock, and returns the number of messages to handle before the next
// call. fetched is the number of messages left in the actor's batch.
func (m *meter) measure(fetched int) (countdown int16) {
	w, now := &m.turn, time.Now()
	m.fetched.Store(int64(fetched))
	countdown = 1
	if w.began.IsZero() {
		w.began, w.handled, w.stride = now, 1, 1
		w.marked, w.ahead = now, m.queued()
		return countdown
	}
	if waited := int64(now.Sub(w.marked)); waited > m.delay.Load() {
		m.delay.Store(waited)
	}
	if w.ahead -= int(w.stride); w.ahead <= 0 {
		w.marked, w.ahead = now, m.queued()
	}
	elapsed := now.Sub(w.began)
	pace := elapsed / time.Duration(w.handled)
	if pace < fastPace {
		countdown = fastStride
	}
	if elapsed >= paceWindow {
		w.began, w.handled = now, 0
		copy(w.paces[1:], w.paces[:])
		w.paces[0] = pace
		m.endWindow()
	}
	w.handled, w.stride = w.handled+int32(countdown), countdown
	return countdown
}

// endWindow publishes the pace.
func (m *meter) endWindow() {
	sorted := m.turn.paces
	slices.Sort(sorted[:])
	pace := sorted[paceWindows/2] // zero until most of the windows have ended
	wait := pace * time.Duration(m.queued())
	m.policy.Waiting(wait)
	if wait+pace < minWait || !m.policy.Deadlines {
		pace = 0
	}
	m.setPace(pace)
}

// reset discards the pace, which says little about the next backlog.
func (m *meter) reset() {
	m.turn = windows{}
	m.fetched.Store(0)
	m.delay.Store(0)
	m.rejected.Store(0)
	m.setPace(0)
}

// setPace turns the deadline checks on, or off if pace is zero.
func (m *meter) setPace(pace time.Duration) {
	if m.pace.Swap(int64(pace)) == int64(pace) {
		return // do not write to the cache line that senders use
	}
	from := int32(defaultMailboxLimit)
	if pace > 0 {
		from = int32(min(minWait/pace, defaultMailboxLimit))
	}
	m.checkFrom.set(from)
}
