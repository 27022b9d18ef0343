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

// activation is one actor for an identity, from before it starts until it has stopped.
type activation struct {
	node        *node
	kind        *hosted
	incarnation *incarnation // the incarnation in which it may run, if the kind is strict

	lru.Item[*activation] // time of last use, relative to activations.began

	id      Identity
	props   actor.Props      // embedded by value to give the garbage collector one less object
	started background.Latch // opens once *Started has been handled or never will be
	pid     *actor.PID       // pid and err are set before started opens; guarded by activations.mu
	err     error
	ended   background.Latch

	ending       bool             // accepts no more messages; this and the fields below are guarded by activations.mu
	endRequested bool             // the cluster ended it; it did not stop itself
	idle         bool             // it was ended for being idle or least recently used
	how          end              // how it is being ended
	waiting      []actor.Envelope // direct requests that are waiting for it to start
	slow         bool             // it is slow to start, so further direct requests are bounced
	waits        []actor.Envelope // placeholders for other handlers that are waiting for it to start or stop
	hook         *actor.Context   // context of the running *Started or *Stopping handler

	pins atomic.Int32 // number of KeepActive calls not yet released

	unloaded bool        // a restart has not loaded the state, so nothing may be saved; used only by the actor itself
	refused  atomic.Bool // after a restart, the *Started handler responded with an error
}

// end is the way in which an activation is ended, from gentlest to harshest.
type end uint8

const (
	drained   end = iota // handles its queued messages first
	finished             // finishes work in progress; queued messages go to the next activation
	displaced            // like the previous mode, but abandons work in progress
	dropped              // like the previous mode, but saves nothing, because it may no longer act
)

// Identity returns the activation's identity. Package grain uses Identity, Cluster and
// End.
func (a *activation) Identity() Identity { return a.id }

// Cluster returns the node that hosts the activation.
func (a *activation) Cluster() *Cluster { return a.node.cluster }

// End returns the reason why the activation is ending.
func (a *activation) End() grains.End {
	a.node.activations.mu.Lock()
	defer a.node.activations.mu.Unlock()
	switch {
	case !a.endRequested:
		return grains.Itself
	case a.idle:
		return grains.Idle
	case a.node.activations.closed || a.node.Self().Status == Leaving:
		return grains.Leaving
	}
	return grains.Moved
}

// lifecycleHook is the lifecycle hook shared by all kinds. It records when an activation starts
// and stops.
func lifecycleHook(ctx actor.Context, next actor.ReceiveFunc) {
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
		if a.unloaded {
			return
		}
		a.attachWaiters(ctx)
	}
	next(ctx)
}

// restart delivers *Started to the actor's new instance. The supervisor deals with a
// panic here as with any other, but until an instance has started successfully there is
// no state to save.
func (a *activation) restart(ctx actor.Context, next actor.ReceiveFunc) {
	a.unloaded = true
	a.refused.Store(false)
	next(ctx)
	a.unloaded = a.refused.Load() && ctx.Err() != nil // an actor that reports an error without stopping keeps running
}

// stamp is middleware that records the time of each use. Only kinds with an idle timeout
// or an activation limit have it.
func (a *activation) stamp(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if !isLifecycle(ctx.Message()) {
			a.Use(time.Since(a.node.activations.began))
		}
		next(ctx)
	}
}

// start delivers the first *Started. A panic ends the activation, since a restart would
// most likely fail too. The activation also ends if the member's lease has already
// expired.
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
		ctx.System().Kill(ctx.Self()) // it must not save state that it never loaded
	}()
	a.attachWaiters(ctx)
	next(ctx)
	done = true
	if a.startRejected(ctx) {
		ctx.System().Kill(ctx.Self())
		return
	}
	if parked := a.node.parking.take(a.id); len(parked) > 0 {
		ctx.HandleNext(parked) // newer messages are already in the mailbox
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

// recordStartError observes replies that have no recipient. An error response to *Started is
// recorded as the possible reason why the actor stops.
func recordStartError(ctx actor.Context, reply any) (taken bool) {
	_, starting := ctx.Message().(*actor.Started)
	cause, failed := reply.(error)
	if a := activationOf(ctx); starting && failed {
		a.node.activations.mu.Lock()
		defer a.node.activations.mu.Unlock()
		if a.pid == nil {
			a.err = &ActivationError{ID: a.id, Err: cause}
		}
		a.refused.Store(true)
	}
	return false
}

// startRejected reports whether the *Started handler responded with an error and stopped the
// actor.
func (a *activation) startRejected(ctx actor.Context) bool {
	a.node.activations.mu.Lock()
	defer a.node.activations.mu.Unlock()
	if a.err != nil && ctx.Err() == nil {
		a.err = nil // the actor did not stop, so it keeps running
	}
	return a.err != nil
}

// errStoppedEarly is the error for an activation that stopped itself before handling any
// message.
var errStoppedEarly = fmt.Errorf("cluster: the actor stopped itself before handling any message; if it cannot start, call "+
	"Respond(err) before stopping to report the reason: %w", actor.ErrNotDelivered)
