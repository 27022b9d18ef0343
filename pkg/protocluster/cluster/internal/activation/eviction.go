package activation

import (
	"cmp"
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// This file evicts idle activations without losing messages:
//
//  1. recordUse notes the time of each message.
//  2. A sweep marks the activations that have been idle for too long as stopping, and then asks their actors to stop.
//  3. A message that finds its actor stopping is buffered.
//  4. Once the actor has stopped, its unhandled messages join the buffer. The next activation handles them all, in order.
//
// Steps 3 and 4 also serve an activation that stops for another reason. candidates.go has the limit on activations, and the evictions
// that an actor declines.

// recordUse is middleware that notes the time of each message, except for lifecycle messages and quiet ticks. It also notes what busy
// needs to know. Only kinds with an idle timeout or an activation limit have it.
func (a *Activation) recordUse(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		system := a.table.System.Internal(hooks.Key{})
		isTick := system.IsQuietTick(ctx)
		if isTick != a.ticking.Load() { // a load is cheaper than a store
			a.ticking.Store(isTick)
		}
		if !isTick && !IsLifecycle(ctx.Message()) {
			a.use.Use(time.Since(a.table.began))
		}

		next(ctx)

		if n := system.Stashed(ctx); n != a.stashed.Load() {
			a.stashed.Store(n)
		}
	}
}

// Sweep evicts idle activations until ctx is done. Between two sweeps, it sleeps until the next one may have become idle.
func (t *Table) Sweep(ctx context.Context) {
	for {
		pause := t.evictIdle(time.Since(t.began))
		if !background.Sleep(ctx, max(pause, time.Millisecond)) {
			return
		}
	}
}

// evictIdle evicts the activations whose idle timeout has expired at now. It returns the time until the next one can expire.
func (t *Table) evictIdle(now time.Duration) (pause time.Duration) {
	pause = time.Hour
	var idle []*Activation

	t.mu.Lock()
	for _, k := range t.Kinds {
		if k.IdleTimeout <= 0 {
			continue
		}
		expired, oldestUse := k.used.Until(now-k.IdleTimeout, now)
		pause = min(pause, oldestUse+k.IdleTimeout-now)
		for _, a := range expired {
			if a.busy() {
				a.use.Use(now) // its idle time starts over
				k.used.Push(&a.use, a)
			} else {
				idle = append(idle, a)
			}
		}
	}
	markEvicted(idle)
	t.mu.Unlock()

	for _, a := range idle {
		a.stopActor(stopIfIdle)
	}
	return pause
}

// buffer keeps e, which has found no actor to take it, for the next activation of id. It returns an error if there is no room. The
// argument promised reports whether room has already been found for e.
func (mb *MessageBuffer) buffer(id Identity, e actor.Envelope, promised bool) error {
	if _, isPill := e.Message.(*actor.PoisonPill); isPill {
		return nil // it was meant for the actor that has already stopped
	}
	mb.forgetPID(id, e)

	if isRequest := isFuture(e.Sender); isRequest {
		if mb.rejectsRequest(id, e) {
			return nil
		}
		defer mb.refuseDuringBackoff(id) // a start may fail while e is being added
	}

	// The buffer is locked while this function runs, so the next activation can't take the buffered messages and miss e.
	return mb.add(id, e, mb.weightOf(id, e), func(ahead *messageQueue) (buffers bool, err error) {
		if hasStarted, err := mb.offer(id, e, promised); hasStarted {
			return false, err
		}
		err = mb.checkRoomToBuffer(id, e, ahead, promised)
		return err == nil, err
	})
}

// afterStop is called when the actor self has stopped, with the messages that it has left unhandled. The argument progress reports
// whether it has handled any.
func (t *Table) afterStop(self *actor.PID, reason error, progress bool, unhandled messageQueue) {
	id, _ := ParseGrain(self.ID)
	a := t.get(id) // it stays in the table until this function removes it
	if a.life.start == starting {
		a.markStartFailed(t.Errors.Failed(id, cmp.Or(reason, errStoppedWhileStarting)))
	}
	if a.discards.Load() {
		t.Buffer.refuse(id, unhandled.Take(), errDiscarded)
	}

	switch {
	case a.life.start != serving:
		t.startFailed(a, unhandled, a.life.err)
	case a.lazy.err != nil:
		t.lazyStartFailed(a, unhandled)
	default:
		t.handBack(a, unhandled, progress && !a.lazy.stopped)
	}

	a.failPendingReplies()
	a.remove()
}

// handBack buffers the messages that a has left unhandled, ahead of those that have arrived since it began to stop.
func (t *Table) handBack(a *Activation, unhandled messageQueue, progress bool) {
	wasAsked := a.markEnding() // a killed actor receives no *Stopping, which otherwise marks it
	t.Forget(a.ID, a.pid)
	if !progress && !wasAsked {
		t.stoppedEarly(a.ID, unhandled.TakeRequests())
	}
	t.Buffer.requeue(a.ID, unhandled, int(a.stashed.Load()), progress)
}
