package semaphore

import (
	"cmp"
	"time"
)

// A Limit is a state.Limit, together with the limit of its state.Groups.
type Limit struct {
	InProgress int     `json:"inProgress,omitempty"` // zero means defaultInProgress
	PerSecond  float64 `json:"perSecond,omitempty"`  // zero means no limit
	PerGroup   int     `json:"perGroup,omitempty"`   // zero means no limit
}

// defaultInProgress applies to a method without a limit on its calls in progress, so that its backlog stays in the store.
const defaultInProgress = 2000

// Permits returns the number of calls that may be in progress.
func (l Limit) Permits() int { return cmp.Or(l.InProgress, defaultInProgress) }

// GroupPermits returns the number of calls of one group that may be in progress.
func (l Limit) GroupPermits() int { return lowerLimit(l.Permits(), l.PerGroup) }

// Interval returns the time between two starts.
func (l Limit) Interval() time.Duration {
	if l.PerSecond == 0 {
		return 0
	}
	return time.Duration(float64(time.Second) / l.PerSecond)
}

// GroupKey returns the key under which a [PermitCounts] counts the calls of a group.
func (l Limit) GroupKey(group string) string {
	if l.PerGroup == 0 {
		return ""
	}
	return group
}

// Strictest returns the strictest of two limits in each respect.
func (l Limit) Strictest(other Limit) Limit {
	return Limit{
		InProgress: min(l.Permits(), other.Permits()),
		PerSecond:  lowerLimit(l.PerSecond, other.PerSecond),
		PerGroup:   lowerLimit(l.PerGroup, other.PerGroup),
	}
}

// lowerLimit returns the lower of two limits, of which zero means none.
func lowerLimit[N int | float64](a, b N) N { return min(cmp.Or(a, b), cmp.Or(b, a)) }
