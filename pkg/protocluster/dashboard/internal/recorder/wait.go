package recorder

import (
	"container/list"
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// maxWaits is the number of pending continuations that a snapshot describes.
const maxWaits = 32

// A wait is a continuation that has not run yet.
type wait struct {
	method, message string
	since           time.Duration
	done            func() error // the Err of its context
}

// Reenter is reentry middleware that records and times the continuations of messages.
func (j *Journal) Reenter(ctx actor.Context, then grains.Continuation) grains.Continuation {
	_, started := ctx.Message().(*actor.Started)
	e := j.entryOf(ctx)
	if e == nil || started && !e.runs(starting) { // package state registers its own continuations with that context
		return then
	}
	name := j.methodName(ctx.Method(), ctx.Message())
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.waits == nil {
		e.waits = list.New()
	}
	waits := e.waits
	since := time.Since(j.began)
	w := waits.PushBack(&wait{name, ctx.Header(grains.MessageID), since, ctx.Err})
	return func(value any, err error) {
		e.mu.Lock()
		waits.Remove(w)
		e.mu.Unlock()
		j.time(e, name, true, time.Since(j.began)-since, func() { then(value, err) })
	}
}

// runs reports whether a handler or a continuation of the method is running.
func (e *entry) runs(name string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.running != 0 && e.methods[e.running-1].name == name
}

// abandon forgets the pending continuations and the unsaved messages, which are lost in a restart or a stop.
func (e *entry) abandon() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waits, e.saves.consumed = nil, nil
}

// pending returns the oldest pending continuations, and the number of all. The caller must hold e.mu.
func (e *entry) pending(now time.Duration) (oldest []*dashboardpb.Wait, all uint64) {
	if e.waits == nil {
		return nil, 0
	}
	for at := e.waits.Front(); at != nil && len(oldest) < maxWaits; {
		w, next := at.Value.(*wait), at.Next()
		if errors.Is(w.done(), context.Canceled) { // package state skips the continuation of an interrupted call
			e.waits.Remove(at)
		} else {
			oldest = append(oldest,
				&dashboardpb.Wait{Method: display.Shorten(w.method), Message: display.Shorten(w.message), Age: int64(now - w.since)})
		}
		at = next
	}
	return oldest, uint64(e.waits.Len())
}
