package state

import (
	"reflect"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

const (
	// A request is held back in its mailbox for at most maxHold, and the store is checked about every holdPoll.
	maxHold, holdPoll = 3 * time.Second, 100 * time.Millisecond
	// A one-way message cannot be rejected. It is held back while saves are delayed by oneWayWait. That rises
	// while it waits, quickly by a second and then slowly, so that requests can't starve it.
	oneWayWait = 1200 * time.Millisecond
)

// Store implements grains.Stored.
func (k *keeper) Store() (key any, timeout time.Duration) {
	if reflect.ValueOf(k.store).Comparable() {
		return k.store, storecall.Timeout
	}
	return k, storecall.Timeout
}

// A throttle holds back or rejects an activation's messages while the store is behind. Only the actor uses it.
type throttle struct {
	*instance

	batch  *batch
	worked bool // a step other than *actor.Started has ended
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
func (t *throttle) noteStep(ctx actor.Context, saves bool) {
	if _, starting := ctx.Message().(*actor.Started); !starting && !t.worked {
		t.worked = true
		t.client.queues.Started(saves)
	}
	if saves && t.client.queues.Writes.Delayed() {
		if _, known := t.writers.Load(operationOf(ctx)); !known {
			t.writers.Store(operationOf(ctx), nil)
		}
	}
}

// shed reports whether the request of ctx must not run now, because it has been rejected or returned to the
// mailbox. It is rejected if the store could not save its changes in time.
func (t *throttle) shed(ctx actor.Context) bool {
	if !t.competes(ctx) {
		return false
	}
	left, ok := ctx.System().Internal(bridge.Key{}).Sheds(ctx)
	if ok && !t.holdWhile(ctx, func(held time.Duration) bool {
		return held+holdPoll < min(left/3, maxHold) && t.client.queues.Writes.Doubts(left-held)
	}) {
		return true
	}
	return t.rejects(ctx, !t.worked) // the state has been loaded for the first request
}

// pace holds the one-way message of ctx back while the store is behind. Its save might otherwise time out,
// which would lose it. It reports whether the message may run now.
func (t *throttle) pace(ctx actor.Context) bool {
	return !t.competes(ctx) || t.holdWhile(ctx, func(held time.Duration) bool {
		return t.client.queues.Writes.Exceeds(oneWayWait + min(held/2, time.Second) + held/20)
	})
}

// competes reports whether saves are being delayed, and the message of ctx may add one. Operations that have
// never saved anything don't, so reads keep working.
func (t *throttle) competes(ctx actor.Context) bool {
	if !t.client.queues.Writes.Delayed() {
		return false
	}
	_, writes := t.writers.Load(operationOf(ctx))
	return writes
}

// holdWhile waits while busy returns true, given how long it has waited. A message that joins a batch adds no
// save, so it never waits. If the actor is stopped or suspended meanwhile, holdWhile returns the message to
// the mailbox, and returns false.
func (t *throttle) holdWhile(ctx actor.Context, busy func(held time.Duration) bool) bool {
	if t.batch.unsaved() || !busy(0) {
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

// rejects reports whether the store could not save the changes of ctx's request in time, and if so tells the caller.
// The argument begun reports whether work has been done for it.
func (t *throttle) rejects(ctx actor.Context, begun bool) bool {
	system := ctx.System().Internal(bridge.Key{})
	err := system.Admit(ctx, &t.client.queues.Writes.Queue, begun)
	if err != nil {
		system.Refuse(ctx.Self(), ctx.Envelope(), err)
	}
	return err != nil
}

// noteLate records if the requests of entries have missed their deadlines during a save.
func (b *batch) noteLate(entries []*entry) {
	if q := &b.client.queues.Writes; q.Delayed() && slices.ContainsFunc(entries, func(e *entry) bool { return gaveUp(e.ctx) }) {
		q.Missed()
	}
}
