package link

import (
	"log/slog"
	"maps"
	"sync"
	"time"
)

const (
	noticeInterval = time.Minute // minimum interval between identical warnings
	maxNotices     = 1024
)

// notices logs warnings about connections, and suppresses repeated ones.
type notices struct {
	clock  *clock
	logger func() *slog.Logger

	mu     sync.Mutex
	logged map[notice]time.Duration // when each was last logged
}

type notice struct{ text, peer, kind string }

// fresh reports whether n should be logged at time now.
func (t *notices) fresh(n notice, now time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	old := func(_ notice, at time.Duration) bool { return now-at >= noticeInterval }
	if at, logged := t.logged[n]; logged && !old(n, at) {
		return false
	}
	if len(t.logged) >= maxNotices {
		maps.DeleteFunc(t.logged, old)
	}
	if t.logged == nil {
		t.logged = make(map[notice]time.Duration)
	}
	if len(t.logged) >= maxNotices {
		return false // keep a peer from filling the disk with distinct warnings
	}
	t.logged[n] = now
	return true
}

// warn logs a problem with peer, at most once a minute for each kind of problem.
func (t *notices) warn(text, peer string, why cause, more ...any) {
	kind := why.hint
	if kind == "" {
		kind = why.text
	}
	if t.fresh(notice{text, peer, kind}, t.clock.read()) {
		if peer != "" {
			more = append(more, "peer", peer)
		}
		t.logger().Warn("remote: "+text, append(more, "cause", why.String())...)
	}
}
