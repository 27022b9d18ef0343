package main

import (
	"sync/atomic"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
)

// A pause stops the member once, at an exact point. A signal couldn't choose the point, and Windows has
// no such signal. The paused call holds the node's lock, so requests and heartbeats stop too.
type pause struct {
	point   atomic.Value // the wire.Op that armed it
	active  atomic.Bool
	resumed chan struct{}
}

func newPause() *pause { return &pause{resumed: make(chan struct{})} }

func (p *pause) arm(point wire.Op) { p.point.Store(point) }

// reach begins the pause if it is armed for point, and waits for its end.
func (p *pause) reach(point wire.Op) {
	if p.point.CompareAndSwap(point, wire.Op("")) {
		p.active.Store(true)
		emit(wire.Event{Kind: wire.Paused})
	}
	p.wait()
}

// wait blocks while the member is paused.
func (p *pause) wait() {
	if p.active.Load() {
		<-p.resumed
	}
}

func (p *pause) resume() {
	p.active.Store(false)
	close(p.resumed)
}
