package ledger

import (
	"math"
	"time"
)

// strangerFor is many times as long as a member can keep its lease without learning of a new view.
const strangerFor = 30 * time.Second

// Strangers tracks the members that [Ledger.FreeDeparted] spares although the view lacks them. Such a member has normally just joined.
// But if the view store has lost its data, it may belong to an earlier cluster whose epochs were higher. The zero value is empty.
type Strangers struct {
	since map[string]time.Time // when each was first seen, by member ID
}

// Free deletes the members of l that the caller's views have lacked for strangerFor, and reports whether there were any.
// The caller must hold a lease, which shows that its view is recent.
func (s *Strangers) Free(l *Ledger, inView func(member string) bool, now time.Time) (changed bool) {
	earlier := s.since
	s.since = make(map[string]time.Time)
	return l.FreeDeparted(math.MaxUint64, func(member string) bool {
		if inView(member) {
			return true
		}
		since, seen := earlier[member]
		if !seen {
			since = now
		}
		s.since[member] = since
		return now.Sub(since) < strangerFor
	})
}
