package inspect

import (
	"sync"
	"sync/atomic"
	"time"
)

// Window is how long an observation counts as current.
const Window = 30 * time.Second

// Health tracks whether calls to a store succeed. The zero value is ready to use.
type Health struct {
	errors  atomic.Uint64
	failing atomic.Pointer[outage] // nil if the last call succeeded
}

type outage struct{ first, last time.Time }

// Observe records the result of one call. Pass nil if the store responded, even if it
// rejected the call. In that case Observe costs one atomic load.
func (h *Health) Observe(err error) {
	current := h.failing.Load()
	if err == nil {
		if current != nil {
			h.failing.Store(nil)
		}
		return
	}
	h.errors.Add(1)
	now := time.Now()
	next := &outage{first: now, last: now}
	if current != nil && now.Sub(current.last) <= Window {
		next.first = current.first
	}
	h.failing.Store(next)
}

// Errors returns the number of failed calls.
func (h *Health) Errors() uint64 { return h.errors.Load() }

// Outage returns how long every call has been failing. It returns zero if the last call
// succeeded or is more than a [Window] old, because an idle node cannot know.
func (h *Health) Outage() time.Duration {
	current := h.failing.Load()
	if current == nil || time.Since(current.last) > Window {
		return 0
	}
	return max(time.Since(current.first), 1)
}

// A Peak is the largest recent observation. An observation counts for between one and two
// times [Window]. The zero value is ready to use. Observe takes a lock and reads the
// clock, so hot paths must sample.
type Peak struct {
	mu                sync.Mutex
	began             time.Time // start of the current window
	current, previous int64
}

// Observe records v.
func (p *Peak) Observe(v int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.advance()
	p.current = max(p.current, v)
}

// Value returns the largest recent observation, or zero if there is none.
func (p *Peak) Value() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.advance()
	return max(p.current, p.previous)
}

func (p *Peak) advance() {
	switch age := time.Since(p.began); {
	case age >= 2*Window:
		p.began, p.current, p.previous = time.Now(), 0, 0
	case age >= Window:
		p.began, p.current, p.previous = p.began.Add(Window), 0, p.current
	}
}

// maxDelayedKinds limits the kinds of a Delays, because a call may be addressed to any name. The others count as the kind "".
const maxDelayedKinds = 100

// Delays holds a [Peak] of durations for each kind. The zero value is ready to use.
type Delays struct {
	mu     sync.Mutex
	byKind map[string]*Peak
}

// Observe records d for kind.
func (ds *Delays) Observe(kind string, d time.Duration) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	if ds.byKind == nil {
		ds.byKind = make(map[string]*Peak)
	}
	if ds.byKind[kind] == nil && len(ds.byKind) >= maxDelayedKinds {
		kind = ""
	}
	if ds.byKind[kind] == nil {
		ds.byKind[kind] = new(Peak)
	}
	ds.byKind[kind].Observe(int64(d))
}

// ByKind returns the largest recent observation for each kind that has had one.
func (ds *Delays) ByKind() map[string]time.Duration {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	all := make(map[string]time.Duration, len(ds.byKind))
	for kind, p := range ds.byKind {
		all[kind] = time.Duration(p.Value())
	}
	return all
}

// Value returns the largest recent observation of any kind, in nanoseconds.
func (ds *Delays) Value() (largest int64) {
	for _, d := range ds.ByKind() {
		largest = max(largest, int64(d))
	}
	return largest
}
