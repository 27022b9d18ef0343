package membership

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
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

// awaitRejoin waits for the rejoin backoff, and logs an error if the node is removed too
// often.
func (m *Membership) awaitRejoin(ctx context.Context) {
	now := time.Now()
	pause := m.rejoins.evicted(now)
	if pause > 0 {
		m.mu.Lock()
		m.stats.Barred = now.Add(pause)
		m.mu.Unlock()
	}
	if m.rejoins.row >= removalsBeforeError {
		m.config.Logger.Error("membership: this member is being removed repeatedly because it is too slow to renew its "+
			"lease or cannot connect; check its CPU, memory, file descriptors and network", "times", m.rejoins.row,
			"within", now.Sub(m.rejoins.startTime).Round(time.Second).String(), "joins in", pause.Round(time.Millisecond).String())
	}
	over := time.NewTimer(pause)
	defer over.Stop()
	for {
		m.mu.Lock()
		leaving, changed := m.leaving, m.changed
		m.mu.Unlock()
		if leaving {
			return
		}
		select {
		case <-over.C:
			return
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
