package inspect

import "sync"

// maxNudges limits the memory of a set that nothing empties.
const maxNudges = 100_000

// A Nudge tells To to read the messages that From has posted, or those of all senders if From is zero.
type Nudge struct{ To, From Identity }

// Nudges is a set of limited size. The zero value is empty, and safe for concurrent use.
type Nudges struct {
	mu  sync.Mutex
	set map[Nudge]bool
}

// Add adds n, unless the set is full.
func (s *Nudges) Add(n Nudge) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.set == nil {
		s.set = make(map[Nudge]bool)
	}
	if len(s.set) < maxNudges {
		s.set[n] = true
	}
}

// Take empties the set, and returns what it held.
func (s *Nudges) Take() map[Nudge]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.set
	s.set = nil
	return taken
}
