package semaphore

import (
	"math"
	"time"
)

// unknownMemberTTL is many times as long as a member can keep its lease without learning of a new view.
const unknownMemberTTL = 30 * time.Second

// UnknownMembers tracks the members that [State.FreeDeparted] spares although the view lacks them. Such a member has normally just joined.
// But if the view store has lost its data, it may belong to an earlier cluster whose epochs were higher. The zero value is empty.
type UnknownMembers struct {
	firstSeen map[string]time.Time // when each was first seen, by member ID
}

// FreeExpired deletes the members of l that the caller's views have lacked for unknownMemberTTL, and reports whether there were any.
// The caller must hold a lease, which shows that its view is recent.
func (s *UnknownMembers) FreeExpired(l *State, inView func(member string) bool, now time.Time) (changed bool) {
	earlier := s.firstSeen
	s.firstSeen = make(map[string]time.Time)
	return l.FreeDeparted(math.MaxUint64, func(member string) bool {
		if inView(member) {
			return true
		}
		since, seen := earlier[member]
		if !seen {
			since = now
		}
		s.firstSeen[member] = since
		return now.Sub(since) < unknownMemberTTL
	})
}
