package activation

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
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

// recordUse is middleware that records the time of each use, and the size of the stash. Only kinds with an idle timeout
// or an activation limit have it.
func (a *Activation) recordUse(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		isTick := a.table.System.Internal(hooks.Key{}).IsQuietTick(ctx)
		if isTick != a.ticking.Load() {
			a.ticking.Store(isTick)
		}
		if !isTick && !IsLifecycle(ctx.Message()) {
			a.use.Use(time.Since(a.table.began))
		}
		next(ctx)
		if n := a.table.System.Internal(hooks.Key{}).Stashed(ctx); n != a.stashed.Load() {
			a.stashed.Store(n)
		}
	}
}

// Sweep deactivates idle activations until ctx is done. When there are no candidates, it
// sleeps for the shortest idle timeout of any kind.
func (t *Table) Sweep(ctx context.Context) {
	for background.Sleep(ctx, max(t.evictIdle(time.Since(t.began)), time.Millisecond)) {
	}
}

// evictIdle ends the activations whose idle timeout has expired at now. It returns
// the time until the next one can expire.
func (t *Table) evictIdle(now time.Duration) (pause time.Duration) {
	pause = time.Hour
	var list []*Activation
	t.mu.Lock()
	for _, k := range t.Kinds {
		if k.IdleTimeout > 0 {
			idle, oldest := k.used.Until(now-k.IdleTimeout, now)
			pause = min(pause, oldest+k.IdleTimeout-now)
			for _, a := range idle {
				// holding stashed messages, handling a message or waiting for a continuation
				if a.stashed.Load() > 0 || a.busy() {
					a.use.Use(now)
					k.used.Push(&a.use, a)
					continue
				}
				list = append(list, a)
			}
		}
	}
	markEvicted(list)
	t.mu.Unlock()
	for _, a := range list {
		a.stopActor(stopIfIdle)
	}
	return pause
}

// buffer takes responsibility for e, or returns an error.
func (p *MessageBuffer) buffer(id Identity, e actor.Envelope, promised bool) error {
	if _, pill := e.Message.(*actor.PoisonPill); pill {
		return nil // it was meant for the activation that has already stopped
	}
	p.Forget(id, PID(id, p.System.Address()))
	if hopsOf(e) > 0 { // the cache may name the member that has forwarded e, which would only send it back
		p.Uncache(id)
	}

	if isFuture(e.Sender) {
		return p.bufferRequest(id, e)
	}
	return p.bufferOneWay(id, e, promised)
}

func (p *MessageBuffer) bufferRequest(id Identity, e actor.Envelope) error {
	if pause, cause := p.failures.Last(id); pause > 0 {
		p.refuse(id, []actor.Envelope{e}, cause) // the caller can back off and retry by itself
		return nil
	}
	if p.shed(id, e) {
		return nil
	}

	defer p.refuseDuringBackoff(id) // a start may have failed since the check above
	return p.add(id, e, 0, func(ahead *messageQueue) (parks bool, err error) {
		if found, err := p.offer(id, e, false); found {
			return false, err
		}
		if ahead.Len() >= maxWaitingRequests {
			return false, actor.ErrMailboxFull
		}
		return true, nil
	})
}

func (p *MessageBuffer) bufferOneWay(id Identity, e actor.Envelope, promised bool) error {
	internal, access := actor.Internal(hooks.Key{}), grains.Ordinary
	if promised {
		access = grains.Promised
	} else if internal.Forwarded(e) {
		access = grains.Forwarded
	}

	policy, _ := p.limits(id.Kind)
	return p.add(id, e, internal.Cost(policy, e), func(ahead *messageQueue) (parks bool, err error) {
		if found, err := p.offer(id, e, promised); found {
			return false, err
		}
		err = p.checkBuffered(id, ahead, access)
		return err == nil, err
	})
}

// afterStop is called when an activation's actor has stopped. Messages that were queued
// behind the stop go to the next activation, ahead of any that arrived later.
func (t *Table) afterStop(self *actor.PID, reason error, progress bool, waiting messageQueue) {
	id, _ := ParseGrain(self.ID)
	a := t.get(id) // it stays in the table until this function removes it
	if a.life.start == starting {
		a.markStartFailed(t.Errors.Failed(id, cmp.Or(reason, errors.New("the actor stopped before it finished starting"))))
	}

	if a.discards.Load() {
		t.Buffer.refuse(id, waiting.Take(), errDiscarded)
	}

	switch {
	case a.life.start != serving:
		t.startFailed(a, waiting, a.life.err)
	case a.lazy.err != nil:
		a.markEnding()
		t.Forget(id, a.pid)
		if !a.interrupted {
			t.Failures.add(id, a.lazy.err)
		}
		t.Failures.lazyHistory.add(id, a.lazy.err)
		t.startFailed(a, waiting, a.lazy.err)
	default:
		progress = progress && !a.lazy.stopped
		requested := a.markEnding() // a killed actor receives no *Stopping
		t.Forget(id, a.pid)
		if !progress && !requested {
			t.stoppedEarly(id, waiting.TakeRequests())
		}
		t.Buffer.requeue(id, waiting, int(a.stashed.Load()), progress)
	}

	a.failPendingReplies()
	a.remove()
}
