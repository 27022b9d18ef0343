package admission

import (
	"slices"
	"sync/atomic"
	"time"
)

const (
	// The pace of a backlog is the median of this many windows, so two slow messages or pauses do not affect it.
	paceWindows = 5
	// Messages that take less than fastPace share a clock reading, fastStride at a time.
	fastPace   = time.Millisecond
	fastStride = 16
	// maxLost is the number of messages' worth of lost time from which an actor is overloaded.
	maxLost = 4
	// margin is how many times longer than the pace a request may take and still be answered in time.
	margin = 3
)

// A MailboxShedder decides which requests to reject from the mailbox of one actor.
//
// The control law: reject nothing until the actor has lost the time of maxLost messages. Time is lost if the
// request that it was spent on ends after its deadline, or if requests are still expiring a whole queue after
// the first one did, behind a flood of other messages. From then until the mailbox is empty, reject a request on
// arrival if the queue would take three quarters of its time, and at the head of the queue if it has less than
// margin times the pace left.
//
// Expired requests alone are no sign of overload. Any stall leaves some behind, skipping them is free, and the
// pace of the messages that caused the stall says nothing about those that follow. It does only in a flood,
// where most of the messages that leave the queue are handled.
//
// The zero value is ready for use. Any goroutine may call Pace and AdmitArrival. Only the actor may call the
// other methods.
type MailboxShedder struct {
	pace atomic.Int64 // see Pace; nonzero only if own.lost >= maxLost
	own  history
}

// A history is what an actor has measured since its backlog began.
type history struct {
	read     time.Time // the last clock reading; zero before the first
	stride   int       // messages from that reading to the next
	deadline time.Time // of the latest request to start since that reading; zero if none has

	windowBegan time.Time                  // never after read
	handled     int                        // messages from windowBegan to read
	paces       [paceWindows]time.Duration // time per message in the last windows, latest first
	median      time.Duration              // of paces; zero until most of them are known

	expired  bool    // a request has expired in the queue
	older    int     // messages that are left of those queued at that moment; never negative
	standing bool    // a newer request has expired since the last reading; implies older == 0
	surplus  int     // handled messages minus expired ones, since older reached zero
	lost     float64 // in messages; never falls
}

// Pace returns the time per message, or zero if the shedder admits every request.
func (s *MailboxShedder) Pace() time.Duration { return time.Duration(s.pace.Load()) }

// AdmitArrival reports whether a request with the given time left should join the queued messages, and returns
// how long they are expected to take.
func (s *MailboxShedder) AdmitArrival(left time.Duration, queued int) (wait time.Duration, ok bool) {
	pace := s.Pace()
	wait = pace * time.Duration(queued)
	return wait, wait == 0 || wait+pace <= usable(left)
}

// AdmitHead is like AdmitArrival for a request at the head of the mailbox. It demands a margin only as far as others
// can take the request's place, so it always admits the last message.
func (s *MailboxShedder) AdmitHead(deadline time.Time, behind int) (wait time.Duration, ok bool) {
	pace := s.Pace()
	wait = pace * time.Duration(behind)
	reply := min(wait/16, MinWait) // allows for the network, but stays small beside short deadlines
	need := min(margin*pace, wait) + reply
	return wait, wait == 0 || need <= time.Until(deadline)
}

// Started records that the actor is about to handle a request.
func (s *MailboxShedder) Started(deadline time.Time) { s.own.deadline = deadline }

// Skipped records that a request has left the queue because it was rejected or canceled.
func (s *MailboxShedder) Skipped() { s.own.advance(1) }

// Expired records that a request has left the queue because its deadline had passed.
func (s *MailboxShedder) Expired(behind int) {
	switch h := &s.own; {
	case !h.expired:
		h.expired = true
		h.older = behind
	case h.older > 0:
		h.advance(1)
	default:
		h.surplus--
		h.standing = true
	}
}

// Measure reads the clock after a message, and returns the number of messages to handle before the next call.
// Once per window, it calls report with the time per message.
func (s *MailboxShedder) Measure(report func(pace time.Duration)) (stride int) {
	h, now := &s.own, time.Now()
	if h.read.IsZero() {
		*h = history{read: now, stride: 1, windowBegan: now}
		return h.stride
	}
	h.endStride(now)

	elapsed := now.Sub(h.windowBegan)
	pace := elapsed / time.Duration(h.handled)
	if elapsed >= window {
		h.endWindow(now, pace)
		report(h.median)
	}
	if h.lost >= maxLost && s.Pace() != h.median {
		s.pace.Store(int64(h.median))
	}

	h.stride = 1
	if pace < fastPace {
		h.stride = fastStride
	}
	return h.stride
}

// Reset ends the backlog. Its measurements say little about the next one.
func (s *MailboxShedder) Reset() {
	s.pace.Store(0)
	s.own = history{}
}

// Measuring reports whether Measure has been called since the last Reset.
func (s *MailboxShedder) Measuring() bool { return !s.own.read.IsZero() }

// advance records that n messages have left the queue.
func (h *history) advance(n int) { h.older = max(h.older-n, 0) }

// endStride accounts for the messages since the last clock reading.
func (h *history) endStride(now time.Time) {
	overran := !h.deadline.IsZero() && !now.Before(h.deadline)
	flooded := h.standing && h.surplus > 0
	inVain := overran || flooded
	if inVain && h.median > 0 {
		// A cheap message counts for little, and a very slow one only once.
		h.lost += min(float64(now.Sub(h.read))/float64(h.median), 1)
	}
	if h.expired && h.older == 0 {
		h.surplus += h.stride
	}
	h.advance(h.stride)
	h.handled += h.stride
	h.read = now
	h.deadline = time.Time{}
	h.standing = false
}

// endWindow records the pace of the current window and begins the next.
func (h *history) endWindow(now time.Time, pace time.Duration) {
	copy(h.paces[1:], h.paces[:])
	h.paces[0] = pace
	sorted := h.paces
	slices.Sort(sorted[:])
	h.median = sorted[paceWindows/2]
	h.windowBegan = now
	h.handled = 0
}
