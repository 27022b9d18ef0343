// Package timers provides timers that can be canceled in groups, and inexpensive
// deadlines.
package timers

import (
	"cmp"
	"sync"
	"time"
)

// A Set is a collection of timers. The zero value is empty. It is safe for concurrent
// use.
type Set struct {
	mu     sync.Mutex
	timers map[*timer]struct{} // pending timers
	closed bool
}

type timer struct { // guarded by Set.mu
	*time.Timer

	owner *Owner // nil if the timer has no owner
}

// An Owner groups some of the timers in one [Set]. The zero value owns none.
type Owner struct {
	timers map[*timer]struct{} // guarded by Set.mu
}

// Start calls f in its own goroutine after delay, and then at every interval unless that
// is zero. Calling cancel, or End with owner, prevents calls that have not started. owner
// may be nil. Start does nothing if the set is closed.
func (s *Set) Start(owner *Owner, delay, interval time.Duration, f func()) (cancel func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return func() {}
	}
	if s.timers == nil {
		s.timers = make(map[*timer]struct{})
	}
	t := &timer{owner: owner}
	run := func() {
		if s.fire(t, interval) {
			f()
		}
	}
	t.Timer = time.AfterFunc(cmp.Or(max(delay, 0), time.Hour), run)
	if delay <= 0 { // two immediately due timers in a synctest bubble crash the race detector
		t.Stop()
		go run()
	}
	s.timers[t] = struct{}{}
	if owner != nil {
		if owner.timers == nil {
			owner.timers = make(map[*timer]struct{}, 1)
		}
		owner.timers[t] = struct{}{}
	}
	return func() { s.cancel(t) }
}

// fire reports whether t is still pending, and rearms or removes it.
func (s *Set) fire(t *timer, interval time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, due := s.timers[t]
	switch {
	case !due:
	case interval > 0:
		t.Reset(interval)
	default:
		s.forget(t)
	}
	return due
}

func (s *Set) cancel(t *timer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.Stop()
	s.forget(t)
}

// forget removes t. The caller must hold s.mu.
func (s *Set) forget(t *timer) {
	delete(s.timers, t)
	if t.owner != nil {
		delete(t.owner.timers, t)
	}
}

// End cancels all of owner's current timers.
func (s *Set) End(owner *Owner) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for t := range owner.timers {
		t.Stop()
		s.forget(t)
	}
}

// Close cancels all timers and prevents new ones from starting.
func (s *Set) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for t := range s.timers {
		t.Stop()
	}
	s.timers = nil
}
