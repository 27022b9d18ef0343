package activation

import (
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

// After a setback, buffered messages pause for about as long as they have already waited, up to maxPause. The limit is maxStartPause
// if the actor's own code has failed, because that code may be costly or have side effects.
const maxPause, maxStartPause = 2 * time.Second, time.Minute

// A delay records why the messages that are buffered for an identity have not reached an activation, and when to retry.
// The zero value is no delay.
type delay struct {
	cause error     // of the latest setback
	since time.Time // of the first setback
	until time.Time // the end of the pause
}

// pause records a setback, after which the messages pause for the given time.
func (d *delay) pause(cause error, length time.Duration) {
	if d.cause == nil {
		d.since = time.Now()
	}
	d.cause, d.until = cause, time.Now().Add(length)
}

// note records a setback, after which the messages pause for at most limit.
func (d *delay) note(cause error, limit time.Duration) {
	d.pause(cause, backoff.Half(min(max(d.waited(), retryPause), limit)))
}

// noteCircle records that the first message has made the given number of hops, which exceeds maxHops.
func (d *delay) noteCircle(hops int) {
	d.pause(errTooManyHops, backoff.Delay(hops-maxHops, 2*maxPause, maxStartPause))
}

// waited returns the time since the first setback, or zero.
func (d *delay) waited() time.Duration {
	if d.cause == nil {
		return 0
	}
	return time.Since(d.since)
}

// circles reports whether the messages are pausing because they have made too many hops.
func (d *delay) circles() bool { return errors.Is(d.cause, errTooManyHops) }

// endsFor reports whether the arrival of e ends the pause. A request has a backoff of its own, and a new message may be the one that
// a stash is waiting for.
func (d *delay) endsFor(e actor.Envelope) bool {
	return isFuture(e.Sender) || d.circles() && hopsOf(e) == 0
}

// skip ends the pause, and reports whether there was one.
func (d *delay) skip() (paused bool) {
	paused = time.Now().Before(d.until)
	d.until = time.Time{}
	return paused
}
