package planning

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
)

const (
	// backoffTick is the precision of backoffs.
	backoffTick = 100 * time.Millisecond
	// maxUnstarted limits the receivers that have neither started nor answered. So many mean an overload, which more would worsen.
	maxUnstarted = 2000
)

// receivers tells a Planner which receivers can take an offer. Its maps are by the receiver's identity.
type receivers struct {
	methodAwaits bool // the method has been seen to await, so a receiver can run several calls at a time

	unanswered counts // offers without an answer
	unstarted  counts // those of them whose calls are not known to have started

	backoffs       map[string]receiverBackoff
	nextBackoffEnd time.Time // no backoff ends before this
}

// A receiverBackoff is a time during which a receiver gets no offers.
type receiverBackoff struct {
	until time.Time
	group string
}

// counts has no zeros.
type counts map[string]int

func (c counts) add(key string, n int) {
	c[key] += n
	if c[key] == 0 {
		delete(c, key)
	}
}

func newReceivers() receivers {
	return receivers{unanswered: make(counts), unstarted: make(counts), backoffs: make(map[string]receiverBackoff)}
}

// isAvailable reports whether a receiver may get another offer now.
func (r *receivers) isAvailable(receiver string) bool {
	_, backsOff := r.backoffs[receiver]
	occupied := !r.methodAwaits && r.unanswered[receiver] > 0
	return !backsOff && !occupied && r.unstarted[receiver] == 0
}

func (r *receivers) areOverloaded() bool { return len(r.unstarted) >= maxUnstarted }

// addOffers records that a receiver is sent n offers.
func (r *receivers) addOffers(receiver string, n int) {
	r.unanswered.add(receiver, n)
	r.unstarted.add(receiver, n)
}

func (r *receivers) noteStart(o *offer) { r.unstarted.add(o.Receiver, -1) }

func (r *receivers) noteAnswer(o *offer) {
	r.unanswered.add(o.Receiver, -1)
	if !o.started {
		r.unstarted.add(o.Receiver, -1)
	}
}

// backOff makes the receiver of e unavailable until the given time.
func (r *receivers) backOff(e *entry, until time.Time) {
	r.backoffs[e.Receiver] = receiverBackoff{until: until, group: e.group.name}
	r.nextBackoffEnd = earlier(r.nextBackoffEnd, until)
}

// endBackoffs ends the backoffs that are over, and calls restore for each. It returns when the next may be over.
func (r *receivers) endBackoffs(now time.Time, restore func(group, receiver string)) time.Time {
	if now.Before(r.nextBackoffEnd) {
		return r.nextBackoffEnd
	}
	next := now.Add(time.Hour)
	for receiver, b := range r.backoffs {
		if now.Before(b.until) {
			next = earlier(next, b.until)
		} else {
			delete(r.backoffs, receiver)
			restore(b.group, receiver)
		}
	}
	r.nextBackoffEnd = timers.Later(next, now.Add(backoffTick))
	return r.nextBackoffEnd
}
