package admission

import (
	"container/list"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// probeEvery is the pause between two pings.
	probeEvery = 500 * time.Millisecond
	// probeRotation is how long it takes to let the whole line try, while the store answers pings and no call succeeds.
	probeRotation = time.Minute
	// probeDoubt is how often one call tries although the pings fail, because a store may fail only those.
	probeDoubt = 10 * time.Second
)

// A Probe watches a failing store on behalf of all the calls that must outlast the failure, so that they don't load it with retries.
// They wait in line, and take turns at pinging the store.
//
// An answer to a ping doesn't prove that a save would succeed: the store may be read-only or full. It therefore lets only the front of
// the line try. Each call that then gets an answer lets two more try, which soon empties the line. A call that fails goes to the back,
// so one that can never succeed blocks no other.
//
// Its methods are safe for concurrent use.
type Probe struct {
	down atomic.Bool // the last ping failed, and calls are still waiting
	// duty holds the time of the last ping, except while a waiting call is making the next one.
	duty chan time.Time

	mu    sync.Mutex
	line  list.List // of chan struct{}, which is closed when its call may try
	tried time.Time // when a call last left or began the line
}

func newProbe() *Probe {
	p := &Probe{duty: make(chan time.Time, 1)}
	p.duty <- time.Time{}
	return p
}

// Down reports whether calls are waiting for a store that doesn't answer pings.
func (p *Probe) Down() bool { return p.down.Load() }

// Await waits until the caller may retry. It may call ping, which reports whether the store has answered. It calls patience
// to learn how long it may wait before it has to ask again, and returns false once that is zero.
func (p *Probe) Await(ping func() bool, patience func() time.Duration) bool {
	ready := make(chan struct{})
	defer p.leave(p.join(ready))

	for d := patience(); d > 0; d = patience() {
		select {
		case <-ready:
			return true
		case last := <-p.duty:
			p.duty <- p.watch(last, ready, ping, d)
		case <-time.After(d):
		}
	}
	return false
}

// watch makes the ping that follows the one at last, unless ready is closed first or it is not due within limit. It returns the time
// of the latest ping.
func (p *Probe) watch(last time.Time, ready <-chan struct{}, ping func() bool, limit time.Duration) time.Time {
	due := time.Until(last.Add(probeEvery))
	select {
	case <-ready:
		return last
	case <-time.After(min(due, limit)):
	}
	if due > limit {
		return last
	}

	answered := ping()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down.Store(!answered)
	if answered {
		p.admit(1 + p.line.Len()/int(probeRotation/probeEvery))
	} else if time.Since(p.tried) >= probeDoubt {
		p.admit(1)
	}
	return time.Now()
}

// Answered records that the store has answered a call that had failed before.
func (p *Probe) Answered() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down.Store(false)
	p.admit(2)
}

// admit lets the first n calls try. The caller must hold p.mu.
func (p *Probe) admit(n int) {
	for range min(n, p.line.Len()) {
		close(p.line.Remove(p.line.Front()).(chan struct{}))
	}
	p.tried = time.Now()
}

func (p *Probe) join(ready chan struct{}) *list.Element {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.line.Len() == 0 {
		p.tried = time.Now()
	}
	return p.line.PushBack(ready)
}

func (p *Probe) leave(place *list.Element) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.line.Remove(place) // has no effect if the call was admitted
	if p.line.Len() == 0 {
		p.down.Store(false)
	}
}
