package actor

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/mpsc"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// warmUp is the number of messages in a row after which the measurement starts.
const warmUp = 4

// A mailboxUsage connects the mailbox of an actor that has had a backlog to its two limits: the size of
// the one-way messages, and the deadlines of the requests. Only the actor's current turn may
// call recheck, measure and reset. Any goroutine may call the other methods.
type mailboxUsage struct {
	bytes   atomic.Int64 // what its one-way messages count in policy.Quota
	fetched atomic.Int64 // messages left in the actor's batch at the last clock reading

	policy    *grains.Shedding
	queue     *mpsc.Queue[any, senderAndMeta] // used only for its length
	screening *threshold                      // follows the backlog's pace

	shedder admission.MailboxShedder // told of deadlines only if policy.Deadlines; otherwise it rejects nothing

	mu     sync.Mutex
	stalls int // saves that are stalled; see cell.stall

	prepaid atomic.Int32 // small messages that bytes already counts, and that have yet to arrive; see quota.go
}

// A measuredMessage wraps a queued message whose size counts toward mailboxUsage.bytes, whose wait is measured, or both.
type measuredMessage struct {
	message any
	size    int64         // zero if it does not count
	arrived time.Duration // see cell.stamped; zero if the wait is not measured

	fromStart bool // the actor has sent it to itself during its first *Started
}

// unwrapped returns the message that was sent, given an item of a mailbox.
func unwrapped(item any) any {
	switch m := item.(type) {
	case *measuredMessage:
		return m.message
	case *tick:
		return m.message
	case *unstashed:
		return m.message
	}
	return item
}

// queued returns the approximate length of the backlog.
func (m *mailboxUsage) queued() int { return m.queue.Len() + int(m.fetched.Load()) }

// admit returns an error if a request may not join the backlog.
func (m *mailboxUsage) admit(e Envelope) error {
	left, waits := senderAndMeta{e.Sender, e.Meta}.timeLeft()
	if !waits || m.policy.Tick(e.Message) {
		return nil
	}
	if m.policy.Deadlines && m.screening.has(stalled) {
		return tooLate(m.policy, errStalled, 2*stallRetry)
	}
	if wait, ok := m.shedder.AdmitArrival(left, m.queued()); !ok {
		return tooLate(m.policy, errTooLate, wait)
	}
	return nil
}

// recheck returns an error if the request at the head of the backlog has too little time left.
// fetched is the number of messages behind it in the actor's batch.
func (m *mailboxUsage) recheck(deadline time.Time, fetched int) error {
	if m.shedder.Pace() == 0 {
		return nil // without reading the queue's length, which senders contend for
	}
	if wait, ok := m.shedder.AdmitHead(deadline, fetched+m.queue.Len()); !ok {
		return tooLate(m.policy, errTooLate, wait)
	}
	return nil
}

// measure reads the clock, and returns the number of messages to handle before the next
// call. fetched is the number of messages left in the actor's batch.
func (m *mailboxUsage) measure(fetched int) (countdown int16) {
	m.fetched.Store(int64(fetched))
	before := m.shedder.Pace()
	stride := m.shedder.Measure(func(pace time.Duration) {
		m.policy.Waiting(pace * time.Duration(m.queued()))
	})
	if pace := m.shedder.Pace(); pace != before && pace > 0 {
		m.screening.setLength(int32(min(admission.MinWait/pace, defaultMailboxLimit)))
	}
	return int16(stride)
}

// reset ends the backlog, and with it the screening of requests.
func (m *mailboxUsage) reset() {
	if m.shedder.Pace() != 0 { // otherwise, do not write to the cache line that senders use
		m.screening.setLength(defaultMailboxLimit)
	}
	m.fetched.Store(0)
	m.shedder.Reset()
}
