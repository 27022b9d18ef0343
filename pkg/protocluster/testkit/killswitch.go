package testkit

import (
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// A killSwitch tracks the virtual actors of one node, so that they can be killed with it. A
// killed node still has to be closed to end its goroutines, and closing alone would stop
// the actors gracefully.
type killSwitch struct {
	killed atomic.Bool // package state checks this before each store call

	mu     sync.Mutex
	actors map[*actor.PID]bool
}

// attach returns a copy of c whose virtual actors are tracked by l.
func (l *killSwitch) attach(c *cluster.Config) *cluster.Config {
	l.actors = make(map[*actor.PID]bool)
	return rig.WithProps(c, actor.WithValue(grains.Killed{}, &l.killed), actor.WithReceiverMiddleware(l.receive))
}

func (l *killSwitch) receive(next actor.ReceiveFunc) actor.ReceiveFunc {
	started := false
	return func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			if started = l.add(ctx.Self()); !started {
				ctx.System().Internal(hooks.Key{}).Kill(ctx.Self())
				return
			}
		case *actor.Stopped:
			l.remove(ctx.Self())
			if l.killed.Load() && !started {
				return
			}
		default:
			if l.killed.Load() {
				return
			}
		}
		next(ctx)
	}
}

// add tracks an actor. It returns false if the node has been killed.
func (l *killSwitch) add(pid *actor.PID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.actors[pid] = true
	return !l.killed.Load()
}

func (l *killSwitch) remove(pid *actor.PID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.actors, pid)
}

// kill kills the tracked actors. The caller must first set l.killed, so that actors that
// start later kill themselves.
func (l *killSwitch) kill(system *actor.System) {
	l.mu.Lock()
	actors := l.actors
	l.actors = make(map[*actor.PID]bool)
	l.mu.Unlock()
	for pid := range actors {
		system.Internal(hooks.Key{}).Kill(pid)
	}
}
