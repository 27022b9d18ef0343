package activation

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// The last host of a kind has nowhere to move its grains, and their slow calls may need any other grain. It therefore waits for
// those calls before it begins to leave, and serves as usual meanwhile, except that it admits no further slow call.

// lastCallsEvery is how often the last host checks whether the calls have ended or another host is up.
const lastCallsEvery = 100 * time.Millisecond

// AwaitLastCalls implements inspect.Drainer.
func (t *Table) AwaitLastCalls(ctx context.Context, until time.Time) {
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	list := t.withLastCalls()
	if len(list) == 0 || ctx.Err() != nil {
		return
	}
	t.windsDown.Store(true)
	for logged := (time.Time{}); len(list) > 0; list = t.withLastCalls() {
		if time.Since(logged) >= logStaysEvery {
			logged = time.Now()
			t.logCalls(list, until)
		}
		if !background.Sleep(ctx, lastCallsEvery) {
			return
		}
	}
	background.Sleep(ctx, lingerFor)
}

// withLastCalls returns the activations that have slow calls, and whose kind no other member hosts.
func (t *Table) withLastCalls() []*Activation {
	return slices.DeleteFunc(t.withCalls(), func(a *Activation) bool { return t.Roster.HostedElsewhere(a.ID.Kind) })
}

// withCalls returns the activations that have slow calls.
func (t *Table) withCalls() (list []*Activation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range t.active {
		if a.mayStay() {
			list = append(list, a)
		}
	}
	return list
}

// Strand records that the handler or work that ctx belongs to has found no host for a call, because all of them are leaving
// together with this member. It does nothing unless ctx is that of a slow call.
func Strand(ctx context.Context) {
	a := Of(ctx)
	handler, ok := actor.FromContext(ctx)
	if a == nil || !ok {
		return
	}
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	if a.calls == nil {
		return
	}
	for c := range a.calls.running {
		if c.ID == handler.Header(grains.MessageID) {
			c.Stranded.Store(true)
		}
	}
}
