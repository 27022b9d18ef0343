package state

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
)

const (
	// A slow attempt may be waiting for the others if there were longQueue of them, or fewer that were already
	// delayed, and they are now delayed by queuedFor.
	longQueue, delayedQueue = 64, 16
	queuedFor               = 250 * time.Millisecond
	// A request is held back in its mailbox for at most maxHold, and the store is checked about every holdPoll.
	maxHold, holdPoll = 3 * time.Second, 100 * time.Millisecond
	// A one-way message cannot be rejected. It is held back while saves are delayed by oneWayWait. That rises
	// while it waits, quickly by a second and then slowly, so that requests can't starve it.
	oneWayWait = 1200 * time.Millisecond
)

// Store implements grains.Stored.
func (k *keeper) Store() (key any, timeout time.Duration) {
	if reflect.ValueOf(k.store).Comparable() {
		return k.store, storeTimeout
	}
	return k, storeTimeout
}

// attempt calls f once, as one of the calls q. The argument left is the time that remains for all attempts.
func attempt(ctx context.Context, q *admission.Calls, left time.Duration, f func(ctx context.Context) error) error {
	began := time.Now()
	place := q.Enter(began)
	defer q.Leave()
	timeout := min(left, attemptTimeout)
	if (place > longQueue || place > delayedQueue && q.Delayed()) && left > timeout {
		// If other calls are succeeding slowly, the response is not lost, and a retry would only move
		// this call to the end of the queue.
		var cancel context.CancelCauseFunc
		ctx, cancel = context.WithCancelCause(ctx)
		defer cancel(nil)
		defer time.AfterFunc(timeout, func() {
			if !q.Exceeds(queuedFor) {
				cancel(context.DeadlineExceeded)
			}
		}).Stop()
		timeout = left
	}
	err := once(ctx, timeout, f)
	if now := time.Now(); err == nil || now.Sub(began) < attemptTimeout/2 { // a quick failure is no sign of overload
		q.Served(now, 1, place, now.Sub(began))
	} else {
		q.TimedOut(now, place, now.Sub(began))
	}
	return err
}

// An operation is a method, or a type of message.
type operation struct {
	method  string
	message reflect.Type
}

func operationOf(ctx actor.Context) operation {
	return operation{ctx.Method(), reflect.TypeOf(ctx.Message())}
}

// noteStep records whether a step for the message of ctx has something to save.
func (a *activation) noteStep(ctx actor.Context, saves bool) {
	if _, starting := ctx.Message().(*actor.Started); !starting && !a.worked {
		a.worked = true
		a.client.queues.Started(saves)
	}
	if saves && a.client.queues.Writes.Delayed() {
		if _, known := a.writers.Load(operationOf(ctx)); !known {
			a.writers.Store(operationOf(ctx), nil)
		}
	}
}

// shed reports whether the request of ctx must not run now, because it has been rejected or returned to the
// mailbox. It is rejected if the store could not save its changes in time.
func (a *activation) shed(ctx actor.Context) bool {
	if !a.competes(ctx) {
		return false
	}
	left, ok := ctx.System().Internal(bridge.Key{}).Sheds(ctx)
	if ok && !a.holdWhile(ctx, func(held time.Duration) bool {
		return held+holdPoll < min(left/3, maxHold) && a.client.queues.Writes.Doubts(left-held)
	}) {
		return true
	}
	return a.rejects(ctx, !a.worked) // the state has been loaded for the first request
}

// pace holds the one-way message of ctx back while the store is behind. Its save might otherwise time out,
// which would lose it. It reports whether the message may run now.
func (a *activation) pace(ctx actor.Context) bool {
	return !a.competes(ctx) || a.holdWhile(ctx, func(held time.Duration) bool {
		return a.client.queues.Writes.Exceeds(oneWayWait + min(held/2, time.Second) + held/20)
	})
}

// competes reports whether saves are being delayed, and the message of ctx may add one. Operations that have
// never saved anything don't, so reads keep working.
func (a *activation) competes(ctx actor.Context) bool {
	if !a.client.queues.Writes.Delayed() {
		return false
	}
	_, writes := a.writers.Load(operationOf(ctx))
	return writes
}

// holdWhile waits while busy returns true, given how long it has waited. A message that joins a batch adds no
// save, so it never waits. If the actor is stopped or suspended meanwhile, holdWhile returns the message to
// the mailbox, and returns false.
func (a *activation) holdWhile(ctx actor.Context, busy func(held time.Duration) bool) bool {
	if a.unsaved() || !busy(0) {
		return true
	}
	defer ctx.System().Internal(bridge.Key{}).Yield(ctx)()
	for began := time.Now(); background.Sleep(ctx, backoff.Half(holdPoll)) && ctx.Err() == nil; {
		if !busy(time.Since(began)) {
			return true
		}
	}
	ctx.HandleNext([]actor.Envelope{ctx.Envelope()})
	return false
}

// noteLate records if the requests of entries have missed their deadlines during a save.
func (a *activation) noteLate(entries []*entry) {
	if q := &a.client.queues.Writes; q.Delayed() && slices.ContainsFunc(entries, func(e *entry) bool { return gaveUp(e.ctx) }) {
		q.Missed()
	}
}

// rejects reports whether the store could not save the changes of ctx's request in time, and if so tells the caller.
// The argument begun reports whether work has been done for it.
func (a *activation) rejects(ctx actor.Context, begun bool) bool {
	system := ctx.System().Internal(bridge.Key{})
	err := system.Admit(ctx, &a.client.queues.Writes.Queue, begun)
	if err != nil {
		system.Refuse(ctx.Self(), ctx.Envelope(), err)
	}
	return err != nil
}
