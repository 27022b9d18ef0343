package callstatus

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

// MinDelay and MaxDelay bound the backoff of a call that has no retry period. It is parked after maxAttempts failures.
const (
	MinDelay    = time.Second
	MaxDelay    = time.Minute
	maxAttempts = 10
)

// A Policy says how a call is retried. The zero value, for a receiver that has no state, allows maxAttempts attempts.
type Policy struct {
	For, MaxDelay time.Duration // as in state.RetryPolicy
}

// delay returns the backoff of a call that has been failing since the given time. It depends on that time rather
// than on the number of attempts, so it also grows while attempts are skipped.
func (p Policy) delay(since, now time.Time) time.Duration {
	return backoff.Half(min(max(now.Sub(since), MinDelay), p.MaxDelay))
}

// FailingFor returns how long c has been in its retry period.
func (c Call) FailingFor(now time.Time) time.Duration {
	if c.Failure.Since.IsZero() {
		return 0
	}
	return max(now.Sub(c.Failure.Since), 0)
}

// A Fault is how an attempt has failed.
type Fault struct {
	Cause      string
	FailingFor time.Duration // when the attempt began; the first attempt after the retry period is the last
	RetryAfter time.Duration // is added to the backoff
}

// Fail returns the row of c after a failed attempt. It is Failing or Parked.
func (c Call) Fail(fault Fault, p Policy, now time.Time) Row {
	now = now.Truncate(time.Millisecond)
	r := c.row
	f := Failure{Cause: fault.Cause, Since: c.Failure.Since}
	if f.Since.IsZero() {
		f.Since = now
	}
	r.Attempts = c.Failures + 1
	r.Error = Failure{Cause: fault.Cause}.String()
	last := r.Attempts >= maxAttempts
	delay := backoff.Delay(r.Attempts, MinDelay, MaxDelay)
	if p.For > 0 {
		f.Until = f.Since.Add(p.For)
		last = fault.FailingFor >= p.For
		delay = p.delay(f.Since, now)
	}
	if last {
		return r.postponed(time.Time{})
	}
	r.Error = f.String()
	return r.postponed(now.Add(delay).Add(fault.RetryAfter))
}

// AwaitIndex is like Fail for a call that needs an index which is not ready. That neither starts nor resets the retry period,
// and never parks the call. The backoff grows with its age.
func (c Call) AwaitIndex(cause string, now time.Time) Row {
	r := c.row
	f := c.Failure
	f.Cause = cause
	r.Attempts = max(r.Attempts, 1)
	r.Error = f.String()
	return r.postponed(now.Add(min(max(now.Sub(r.Due)/2, MinDelay), MaxDelay)))
}

// Abandon returns the row of c, which has saved changes, after its attempt has failed or been interrupted. It is Parked.
func (c Call) Abandon(cause string) Row {
	r := c.row
	r.Attempts, r.Error = c.Failures+1, "some changes are saved, and a retry runs the handler from the start: "+cause
	return r.postponed(time.Time{})
}
