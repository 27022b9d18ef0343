package link

import (
	"log/slog"
	"maps"
	"sync"
	"time"
)

const (
	warningInterval = time.Minute // minimum interval between identical warnings
	maxWarnings     = 1024
)

// warningLog logs warnings about connections, and suppresses repeated ones.
type warningLog struct {
	clock  *clock
	logger func() *slog.Logger

	mu     sync.Mutex
	logged map[warning]time.Duration // when each was last logged
}

type warning struct{ text, peer, kind string }

// fresh reports whether n should be logged at time now.
func (t *warningLog) fresh(n warning, now time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	old := func(_ warning, at time.Duration) bool { return now-at >= warningInterval }
	if at, logged := t.logged[n]; logged && !old(n, at) {
		return false
	}
	if len(t.logged) >= maxWarnings {
		maps.DeleteFunc(t.logged, old)
	}
	if t.logged == nil {
		t.logged = make(map[warning]time.Duration)
	}
	if len(t.logged) >= maxWarnings {
		return false // keep a peer from filling the disk with distinct warnings
	}
	t.logged[n] = now
	return true
}

// warn logs a problem with peer, at most once a minute for each kind of problem.
func (t *warningLog) warn(text, peer string, why cause, more ...any) {
	kind := why.hint
	if kind == "" {
		kind = why.text
	}
	if t.fresh(warning{text, peer, kind}, t.clock.elapsed()) {
		if peer != "" {
			more = append(more, "peer", peer)
		}
		t.logger().Warn("remote: "+text, append(more, "cause", why.String())...)
	}
}
