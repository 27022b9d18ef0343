package membership

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

const (
	steady              = time.Minute // membership for this long resets the backoff
	minRejoinDelay      = time.Second
	maxRejoinDelay      = 30 * time.Second
	removalsBeforeError = 3 // consecutive removals before an error is logged
)

// rejoins implements the rejoin backoff. A removed node rejoins immediately the first
// time, and backs off exponentially after that, because every rejoin moves actors. It is
// owned by the goroutine that calls the host.
type rejoins struct {
	row       int       // consecutive removals
	startTime time.Time // time of the first of them
	joined    time.Time // when the node joined, or zero if it is not a member
}

// evicted records a removal and returns the delay before rejoining.
func (r *rejoins) evicted(now time.Time) time.Duration {
	if r.row == 0 || !r.joined.IsZero() && now.Sub(r.joined) >= steady {
		r.row, r.startTime = 0, now
	}
	r.row, r.joined = r.row+1, time.Time{}
	if r.row == 1 {
		return 0
	}
	return backoff.Half(backoff.Delay(r.row-1, minRejoinDelay, maxRejoinDelay))
}
