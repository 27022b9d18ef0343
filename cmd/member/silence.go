package main

import (
	"log/slog"
	"sync"
	"time"
)

// silencePatience is how long a user may be unavailable before the client logs a warning.
// Failover usually takes less time.
const silencePatience = 2 * time.Second

// silence logs one warning when users become unavailable, and one message when all of
// them have recovered.
type silence struct {
	logger *slog.Logger // never blocks

	mu    sync.Mutex           // guards the fields below
	since map[string]time.Time // start of each user's outage
	told  bool
}

func newSilence(logger *slog.Logger) *silence {
	return &silence{logger: logger, since: make(map[string]time.Time)}
}

// failed records the failure of a request made to user at the time sent.
func (s *silence) failed(user string, sent time.Time, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	since, silent := s.since[user]
	if !silent {
		since = sent
		s.since[user] = sent
	}
	if !s.told && time.Since(since) >= silencePatience {
		s.told = true
		s.logger.Warn("users are unavailable", "unavailable", len(s.since), "user", user, "error", err)
	}
}

// answered records a reply from user.
func (s *silence) answered(user string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.since, user)
	if s.told && len(s.since) == 0 {
		s.told = false
		s.logger.Info("all users are available again")
	}
}
