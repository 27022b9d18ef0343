package state

import (
	"context"
	"errors"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/bridge"
)

const (
	// storeLead is the admission.Queue.Lead of a store. A save can't be taken back, so at ten times the
	// capacity, rejections must begin when the delay is a tenth of the limit.
	storeLead = 16
	// storeTarget is how long calls wait under sustained overload. It leaves room for large batches.
	storeTarget = 200 * time.Millisecond
	// longQueue is the number of calls from which a slow attempt may be waiting for the others.
	longQueue = 64
)

// A storeQueue measures the reads or the writes that one kind is waiting for, whatever the store does
// with them.
type storeQueue struct {
	admission.Queue

	calls atomic.Int64
}

func newStoreQueue() *storeQueue {
	q := new(storeQueue)
	q.Length = func() int { return int(q.calls.Load()) }
	q.Lead, q.Target, q.Timeout = storeLead, storeTarget, storeTimeout
	return q
}

// attempt calls f once. The argument left is the time that remains for all attempts.
func (q *storeQueue) attempt(ctx context.Context, left time.Duration, f func(ctx context.Context) error) error {
	began, others := time.Now(), int(q.calls.Add(1)-1)
	defer q.calls.Add(-1)
	if others == 0 {
		q.Resume(began)
	}
	timeout := min(left, attemptTimeout)
	if others >= longQueue && left > timeout {
		// If other calls are succeeding slowly, the response is not lost, and a retry would only move
		// this call to the end of the queue.
		var cancel context.CancelCauseFunc
		ctx, cancel = context.WithCancelCause(ctx)
		defer cancel(nil)
		defer time.AfterFunc(timeout, func() {
			if q.Wait() < attemptTimeout/2 {
				cancel(context.DeadlineExceeded)
			}
		}).Stop()
		timeout = left
	}
	err := once(ctx, timeout, f)
	if err == nil || errors.Is(err, ErrStale) { // an outage is not overload, and callers may wait it out
		now := time.Now()
		q.Served(now, others+1, now.Sub(began))
	}
	return err
}

// Queues implements grains.Queued.
func (k *keeper) Queues() (reads, writes *admission.Queue, coming int) {
	return &k.reads.Queue, &k.writes.Queue, int(k.reads.calls.Load() * k.savingStarts.Load() / allStarts)
}

// allStarts is the value of keeper.savingStarts if the first message of every activation leads to a save.
const allStarts = 1 << 10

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
		share, now := a.savingStarts.Load(), int64(0)
		if saves {
			now = allStarts
		}
		a.savingStarts.Store(share + (now-share)/16) // a moving average, which can afford to lose an update
	}
	if saves && a.writes.Delayed() {
		if _, known := a.writers.Load(operationOf(ctx)); !known {
			a.writers.Store(operationOf(ctx), nil)
		}
	}
}

// shed rejects the request of ctx if the store could not save its changes in time, and reports whether
// it did. Operations that have never saved anything are exempt, so reads keep working.
func (a *activation) shed(ctx actor.Context) bool {
	if !a.writes.Delayed() {
		return false
	}
	_, writes := a.writers.Load(operationOf(ctx))
	return writes && a.rejects(ctx, !a.worked) // the state has been loaded for the first request
}

// rejects is like shed for any operation. The argument begun reports whether work has been done for it.
func (a *activation) rejects(ctx actor.Context, begun bool) bool {
	system := ctx.System().Internal(bridge.Key{})
	err := system.Admit(ctx, &a.writes.Queue, begun)
	if err != nil {
		system.Refuse(ctx.Self(), ctx.Envelope(), err)
	}
	return err != nil
}
