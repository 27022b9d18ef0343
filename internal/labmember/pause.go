package labmember

import (
	"sync"

	"github.com/protocluster/workshop/internal/wholewire"
)

// A Gate holds up the goroutines that reach it while it is closed. The zero Gate is open.
type Gate struct{ mu sync.RWMutex }

// Close closes an open gate.
func (g *Gate) Close() { g.mu.Lock() }

// Open opens a closed gate.
func (g *Gate) Open() { g.mu.Unlock() }

// Pass waits until g is open.
func (g *Gate) Pass() {
	g.mu.RLock()
	defer g.mu.RUnlock()
}

// Suspend begins a pause, by closing both gates. The caller must then open Work, and later Heartbeats.
//
// A pause imitates a suspended process, on any operating system and at an exact point. The member's clock keeps running, and so
// does every goroutine until it reaches a gate.
func (p *Process) Suspend() {
	p.Heartbeats.Close()
	p.Work.Close()
	p.Report(wholewire.Event{Kind: wholewire.Paused})
}

// Reach begins the pause if the director has asked for one at point. It returns once the member isn't paused.
func (p *Process) Reach(point wholewire.Point) {
	if isDue := p.pauseAt.CompareAndSwap(point, wholewire.Point("")); isDue {
		p.Suspend()
	}
	p.Work.Pass()
}
