package main

import (
	"log/slog"
	"sync"
	"time"
)

// outageThreshold is how long a user may be unavailable before the client logs a warning.
// Failover usually takes less time.
const outageThreshold = 2 * time.Second

// outageLog logs one warning when users become unavailable, and one message when all of
// them have recovered.
type outageLog struct {
	logger *slog.Logger // never blocks

	mu     sync.Mutex           // guards the fields below
	since  map[string]time.Time // start of each user's outage
	warned bool
}

func newOutageLog(logger *slog.Logger) *outageLog {
	return &outageLog{logger: logger, since: make(map[string]time.Time)}
}

// failed records the failure of a request made to user at the time sent.
func (s *outageLog) failed(user string, sent time.Time, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	since, failing := s.since[user]
	if !failing {
		since = sent
		s.since[user] = sent
	}
	if !s.warned && time.Since(since) >= outageThreshold {
		s.warned = true
		s.logger.Warn("users are unavailable", "unavailable", len(s.since), "user", user, "error", err)
	}
}

// answered records a reply from user.
func (s *outageLog) answered(user string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.since, user)
	if s.warned && len(s.since) == 0 {
		s.warned = false
		s.logger.Info("all users are available again")
	}
}
