package cluster

import (
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/lru"
)

// activation is one actor of an identity, from before its start to its end.
type activation struct {
	node        *node
	kind        *hosted
	incarnation *incarnation // in which it may act, if the kind is strict

	lru.Item[*activation] // its last use, since activations.began

	id      Identity
	props   actor.Props      // of its actor, in one piece with it for the garbage collector's sake
	started background.Latch // open when *Started was handled, or never will be
	pid     *actor.PID       // set before started is open, as is err; guarded by activations.mu
	err     error
	ended   background.Latch

	ending  bool             // nothing more should go to it; guarded by activations.mu, as are all below
	told    bool             // to end, and not by itself
	idle    bool             // for which it was told so
	how     end              // it does
	waiting []actor.Envelope // direct requests, until it has started
	slow    bool             // to start: no more of them wait
	waits   []actor.Envelope // stand for the handlers that wait for its start or its end, beside waiting
	hook    *actor.Context   // of *Started or *Stopping while that is handled

	pins atomic.Int32 // number of KeepActive calls not yet released

	blank   bool        // a restart has not loaded its state: it must save none; its turn's alone
	refused atomic.Bool // the *Started of a restart was answered with an error
}

// end is how an activation ends.
type end uint8

const (
	drained   end = iota // it handles what is queued before
	relieved             // what is queued goes to the next activation; it finishes what it has begun
	displaced            // likewise, and it does not
	dropped              // likewise, and it saves nothing: it may not act any more
)

// Identity is for package grain, as are Cluster and End.
func (a *activation) Identity() Identity { return a.id }

// Cluster is the node.
func (a *activation) Cluster() *Cluster { return a.node.cluster }

// End is why it ends, once it does.
func (a *activation) End() grains.End {
	a.node.activations.mu.Lock()
	defer a.node.activations.mu.Unlock()
	switch {
	case !a.told:
		return grains.Itself
	case a.idle:
		return grains.Idle
	case a.node.activations.closed || a.node.Self().Status == Leaving:
		return grains.Leaving
	}
	return grains.Moved
}

// live is the lifecycle that actors of all kinds have: it notes their start and their end.
func live(ctx actor.Context, next actor.ReceiveFunc) {
	a := activationOf(ctx)
	switch ctx.Message().(type) {
	case *actor.Started:
		if a.pid == nil {
			a.start(ctx, next)
		} else {
			a.restart(ctx, next)
		}
		return
	case *actor.Stopping:
		a.node.activations.ending(a)
		if a.blank {
			return
		}
		a.awaited(ctx)
	}
	next(ctx)
}

// restart has the actor's next instance handle *Started. A panic in that is the supervisor's
// business, as is any other; but until one has started, there is nothing to save.
func (a *activation) restart(ctx actor.Context, next actor.ReceiveFunc) {
	a.blank = true
	a.refused.Store(false)
	next(ctx)
	a.blank = a.refused.Load() && ctx.Err() != nil // else it goes on all the same
}

// stamp is the middleware that notes when the activation is used; only kinds with an idle
// timeout or a cap have it.
func (a *activation) stamp(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if !ofLife(ctx.Message()) {
			a.Use(time.Since(a.node.activations.began))
		}
		next(ctx)
	}
}

// start has the actor handle *Started; a panic in that ends it, for a restart
// would fail as well. So does a lease that ended before.
func (a *activation) start(ctx actor.Context, next actor.ReceiveFunc) {
	if a.kind.strict && !a.incarnation.serves() {
		a.err = &FencedError{ID: a.id, Member: a.node.Self(), Epoch: a.node.View().Epoch}
		ctx.System().Kill(ctx.Self())
		return
	}
	a.kind.warnUnusedMethods(ctx)
	done := false
	defer func() {
		if done {
			return
		}
		a.err = &ActivationError{ID: a.id, Err: &actor.PanicError{Value: recover(), Stack: string(debug.Stack())}}
		ctx.System().Kill(ctx.Self()) // it must not save what it has not loaded
	}()
	a.awaited(ctx)
	next(ctx)
	done = true
	if a.refuses(ctx) {
		ctx.System().Kill(ctx.Self())
		return
	}
	if parked := a.node.parking.take(a.id); len(parked) > 0 {
		ctx.HandleNext(parked) // what has come since is in the mailbox
	}
	waiting, idle, how := a.node.activations.joined(a, ctx.Self())
	for _, e := range waiting {
		_ = ctx.System().SendEnvelope(ctx.Self(), e)
	}
	a.started.Open()
	for _, a := range idle {
		a.node.activations.finish(a, how)
	}
}

// unstarted hears of what an actor responds though nobody waits: an error in *Started may
// be why it stops.
func unstarted(ctx actor.Context, reply any) (taken bool) {
	_, starting := ctx.Message().(*actor.Started)
	why, failed := reply.(error)
	if a := activationOf(ctx); starting && failed {
		a.node.activations.mu.Lock()
		defer a.node.activations.mu.Unlock()
		if a.pid == nil {
			a.err = &ActivationError{ID: a.id, Err: why}
		}
		a.refused.Store(true)
	}
	return false
}

// refuses reports whether the handler of *Started has said why it cannot start, and
// stopped.
func (a *activation) refuses(ctx actor.Context) bool {
	a.node.activations.mu.Lock()
	defer a.node.activations.mu.Unlock()
	if a.err != nil && ctx.Err() == nil {
		a.err = nil // it goes on all the same
	}
	return a.err != nil
}

// errInVain is why an activation that ended itself at once has served nobody.
var errInVain = fmt.Errorf("cluster: it stopped itself before it had served anything; if it cannot start,"+
	" have it say why with Respond(err) before it stops: %w", actor.ErrNotDelivered)
