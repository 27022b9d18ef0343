package link

import (
	"maps"
	"sync"
	"time"
)

const (
	noticeAgain = time.Minute // minimum interval between identical warnings
	maxNotices  = 1024
)

// notices suppresses repeated warnings.
type notices struct {
	mu   sync.Mutex
	told map[notice]time.Duration // when each was last logged
}

type notice struct{ text, peer, kind string }

// fresh reports whether n should be logged at time now.
func (t *notices) fresh(n notice, now time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	old := func(_ notice, at time.Duration) bool { return now-at >= noticeAgain }
	if at, told := t.told[n]; told && !old(n, at) {
		return false
	}
	if len(t.told) >= maxNotices {
		maps.DeleteFunc(t.told, old)
	}
	if t.told == nil {
		t.told = make(map[notice]time.Duration)
	}
	if len(t.told) >= maxNotices {
		return false // keep a peer from filling the disk with distinct warnings
	}
	t.told[n] = now
	return true
}

// warn logs a problem with peer, at most once a minute for each kind of problem.
func (e *Endpoint) warn(text, peer string, why cause, more ...any) {
	kind := why.hint
	if kind == "" {
		kind = why.text
	}
	if e.notices.fresh(notice{text, peer, kind}, e.read()) {
		if peer != "" {
			more = append(more, "peer", peer)
		}
		e.node.Logger().Warn("remote: "+text, append(more, "cause", why.String())...)
	}
}
