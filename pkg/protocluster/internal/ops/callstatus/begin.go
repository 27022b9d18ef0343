package callstatus

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/poison"
)

// Facts are what the receiver knows when a call reaches the front of its mailbox.
type Facts struct {
	Paused  bool // its method is paused
	Limited bool // its method has a limit
	Offered bool // the leader has offered it a permit
	// Budget pays for a retry, and reports whether it could. It is called at most once. If it is nil, retries are free.
	Budget func() bool
	Policy Policy
}

// A Decision is the result of [Call.Begin].
type Decision uint8

// The decisions. Except for Run and Stay, the row that comes with them must be stored.
const (
	Run        Decision = iota
	StayQueued          // it keeps its position in the queue
	Enqueue             // it joins the queue, or keeps its position there with a new row
	Postpone            // it skips this retry
	Park
)

// queueFor keeps a queued call out of its receiver's inbox for good. The varying time lets an offer name this stay in the queue.
const queueFor = 100 * 365 * 24 * time.Hour

// The errors that the library stores for a call that has not reported one.
const (
	unended = "the latest attempt is still running, or its member has crashed"
	crashed = "all of its latest attempts have ended with a crash of their member, as when it runs out of memory"
)

// Begin decides whether to attempt c.
func (c Call) Begin(f Facts, now time.Time) (Decision, Row) {
	r := c.row
	// A queued call has paid before it joined the queue, and postponing a suspect would forget its crashes.
	pays := f.Budget != nil && !c.Failure.Since.IsZero() && r.Crashes == 0 && r.Queued.IsZero()
	switch {
	case r.Crashes >= poison.Limit:
		r.Attempts = max(r.Attempts, r.Crashes)
		r.Error = crashed
		return Park, r.postponed(time.Time{})
	case f.Paused && f.Offered:
		return StayQueued, r
	case f.Paused:
		return Enqueue, c.withoutPeriod().queued(now)
	case pays && !f.Budget():
		return Postpone, r.postponed(now.Add(f.Policy.delay(c.Failure.Since, now)))
	case f.Limited && !f.Offered:
		return Enqueue, r.queued(now)
	}
	return Run, r
}

// AfterPause returns the row of a queued call, given when the last pause of its method ended. A pause must not use up
// the retry period, so that starts again.
func (c Call) AfterPause(ended time.Time) Row {
	if c.row.Queued.Before(ended) {
		return c.withoutPeriod()
	}
	return c.row
}

func (c Call) withoutPeriod() Row {
	r := c.row
	r.Error = Failure{Cause: c.Failure.Cause}.String()
	return r
}

// Requeue returns the row of a call that has been interrupted after it had started at the given time without joining its queue.
// No call was waiting then, so it goes before those that are now.
func (c Call) Requeue(started time.Time) Row { return c.row.queued(started) }

// queued returns r in its method's queue. If it is there already, it keeps its position.
func (r Row) queued(now time.Time) Row {
	if r.Queued.IsZero() {
		r.Queued = now.Truncate(time.Millisecond)
	}
	return r.Block(now.Add(queueFor))
}

// Block returns r postponed until wake, so that the store leaves out its successors as it does those of a failed call.
func (r Row) Block(wake time.Time) Row {
	r.Wake = wake.Truncate(time.Millisecond)
	if r.Attempts == 0 && !r.Delayed {
		r.Attempts, r.Error = 1, ""
	}
	return r
}

// postponed returns r with another Wake, which ends its queue entry.
func (r Row) postponed(wake time.Time) Row {
	r.Wake = wake.Truncate(time.Millisecond)
	r.Queued = time.Time{}
	r.Crashes = 0
	return r
}

// Count returns the row to store before an attempt that may crash its member, since nothing can be stored afterward. The
// attempt's outcome replaces it. A queued call keeps its position for one crash, and backs off after more.
func (c Call) Count(now time.Time) Row {
	r := c.row
	f := c.Failure
	f.Cause = unended
	r.Attempts = max(r.Attempts, 1)
	r.Error = f.String()
	r.Crashes++
	if keepsPosition := r.Crashes == 1 && !r.Queued.IsZero(); !keepsPosition {
		r.Wake = now.Add(poison.Backoff(r.Crashes)).Truncate(time.Millisecond)
		r.Queued = time.Time{}
	}
	return r
}

// Stash returns the row of a call that its handler has set aside. That may last for any length of time, during which it must
// not block its successors and cannot crash the member. It leaves the queue, but its offer continues.
func (c Call) Stash(now time.Time) Row {
	r := c.row
	r.Wake = now.Truncate(time.Millisecond)
	r.Queued = time.Time{}
	return r
}
