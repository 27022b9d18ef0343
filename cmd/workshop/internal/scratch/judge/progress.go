package main

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

// notableWait is longer than a usual takeover. After this, the learner is told what the lab is waiting for.
const notableWait = 6 * time.Second

// waits has the request that each world is waiting for. It is safe for concurrent use.
type waits struct {
	mu       sync.Mutex
	requests map[*world]request
}

func (s *waits) add(w *world, d request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests[w] = d
}

func (s *waits) remove(w *world) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.requests, w)
}

// longest returns the world that has waited longest, or nil.
func (s *waits) longest() (longest *world, d request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for w := range s.requests {
		if longest == nil || w.waited() > longest.waited() {
			longest = w
		}
	}
	return longest, s.requests[longest]
}

// progress returns one line about what the lab is doing.
func (l *lab) progress() string {
	status := *l.scheduler.status.Load()
	w, d := l.waits.longest()
	if w == nil || w.waited() < notableWait || strings.HasPrefix(w.title, scratch.Sweep) { // long waits are usual in the sweep
		return status
	}
	// The call comes early, because a terminal shows only the start of the line.
	return fmt.Sprintf("Waiting for a 200. %s (%v has waited %.0f of %.0f s)",
		w.record.lastTrouble(), d, w.waited().Seconds(), serveWithin.Seconds())
}
