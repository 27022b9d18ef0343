package cluster

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// This file extends deadlock detection to lookups.
//
// A handler that looks up a virtual actor blocks until the actor has started, which may
// first require the previous activation to stop. The *Started and *Stopping handlers
// therefore run on behalf of the blocked handler, and of every caller waiting for that
// handler. If *Started or *Stopping sent a request to any of those actors, the two would
// deadlock. To detect this, lookups carry the chain of waiting callers, just as requests
// do.

// withCallers returns a context derived from ctx that carries callers, the actors waiting
// for the work done under that context.
func withCallers(ctx context.Context, callers string) context.Context {
	if callers == "" {
		return ctx
	}
	return context.WithValue(ctx, grains.Waiting{}, callers)
}

func callersFrom(ctx context.Context) string {
	callers, _ := ctx.Value(grains.Waiting{}).(string)
	return callers
}

// addWaiter records that the callers carried by ctx are waiting for the activation to start
// or stop. Call the returned function when the wait is over.
func (a *activation) addWaiter(ctx context.Context) (done func()) {
	callers := callersFrom(ctx)
	if callers == "" {
		return func() {}
	}
	wait := a.node.system.NewFuture(0)
	e := actor.Envelope{Sender: wait.PID(), Meta: &actor.Meta{Header: map[string]string{grains.Callers: callers}}}
	t := a.node.activations
	t.mu.Lock()
	a.waits = append(a.waits, e)
	hook := a.hook
	t.mu.Unlock()
	if hook != nil {
		hook.OnBehalf(e)
	}
	return func() {
		wait.Complete(nil)
		t.mu.Lock()
		defer t.mu.Unlock()
		a.waits = slices.DeleteFunc(a.waits, func(e actor.Envelope) bool { return e.Sender == wait.PID() })
	}
}

// attachWaiters registers the activation's waiting callers with ctx, the context of its
// *Started or *Stopping handler. It also saves ctx, so that callers that begin waiting
// later are registered too.
func (a *activation) attachWaiters(ctx actor.Context) {
	t := a.node.activations
	t.mu.Lock()
	a.hook = &ctx
	waiting, waits := a.waiting, slices.Clone(a.waits)
	t.mu.Unlock()
	for _, e := range waiting {
		ctx.OnBehalf(e)
	}
	for _, e := range waits {
		ctx.OnBehalf(e)
	}
}
