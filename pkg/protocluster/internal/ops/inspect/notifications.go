package inspect

import "sync"

// maxNotifications limits the memory of a set that nothing empties.
const maxNotifications = 100_000

// A Notification tells To to read the messages that From has posted, or those of all senders if From is zero.
type Notification struct{ To, From Identity }

// Notifications is a set of limited size. The zero value is empty, and safe for concurrent use.
type Notifications struct {
	mu  sync.Mutex
	set map[Notification]bool
}

// Add adds n, unless the set is full.
func (s *Notifications) Add(n Notification) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.set == nil {
		s.set = make(map[Notification]bool)
	}
	if len(s.set) < maxNotifications {
		s.set[n] = true
	}
}

// Take empties the set, and returns what it held.
func (s *Notifications) Take() map[Notification]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.set
	s.set = nil
	return taken
}
