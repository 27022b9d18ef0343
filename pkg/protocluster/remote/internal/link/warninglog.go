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

// shouldLog reports whether n should be logged at time now.
func (wl *warningLog) shouldLog(w warning, now time.Duration) bool {
	wl.mu.Lock()
	defer wl.mu.Unlock()
	old := func(_ warning, at time.Duration) bool { return now-at >= warningInterval }
	if at, logged := wl.logged[w]; logged && !old(w, at) {
		return false
	}
	if len(wl.logged) >= maxWarnings {
		maps.DeleteFunc(wl.logged, old)
	}
	if wl.logged == nil {
		wl.logged = make(map[warning]time.Duration)
	}
	if len(wl.logged) >= maxWarnings {
		return false // keep a peer from filling the disk with distinct warnings
	}
	wl.logged[w] = now
	return true
}

// warn logs a problem with peer, at most once a minute for each kind of problem.
func (wl *warningLog) warn(text, peer string, why diagnosis, attrs ...any) {
	kind := why.hint
	if kind == "" {
		kind = why.text
	}
	if wl.shouldLog(warning{text, peer, kind}, wl.clock.elapsed()) {
		if peer != "" {
			attrs = append(attrs, "peer", peer)
		}
		wl.logger().Warn("remote: "+text, append(attrs, "cause", why.String())...)
	}
}
