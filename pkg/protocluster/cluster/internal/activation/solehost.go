package activation

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// A member is the sole host if no other hosts any of its kinds with state. It has nowhere to move those grains, and their long-running
// calls may need any other grain. It therefore waits for the calls before it begins to leave, and serves as usual meanwhile, except that it
// admits no more.

// lastCallsEvery is how often the sole host checks whether the calls have ended or another host is up.
const lastCallsEvery = 100 * time.Millisecond

// AwaitCallsAsSoleHost implements inspect.Drainer.
func (t *Table) AwaitCallsAsSoleHost(ctx context.Context, until time.Time) {
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	list := t.withCallsAsSoleHost()
	if len(list) == 0 || ctx.Err() != nil {
		return
	}
	t.windsDown.Store(true)
	for logged := (time.Time{}); len(list) > 0; list = t.withCallsAsSoleHost() {
		if time.Since(logged) >= logDeferralsEvery {
			logged = time.Now()
			t.logCalls(list, until)
		}
		if !background.Sleep(ctx, lastCallsEvery) {
			return
		}
	}
	background.Sleep(ctx, grains.LingerFor)
}

// WindsDown implements inspect.Drainer.
func (t *Table) WindsDown() bool { return t.windsDown.Load() }

// withCallsAsSoleHost returns the activations that have long-running calls, provided that this member is the sole host.
func (t *Table) withCallsAsSoleHost() []*Activation {
	for name, k := range t.Kinds {
		if grains.PersistenceOf(k.Props) != nil && t.Roster.HostedElsewhere(name) {
			return nil
		}
	}
	return t.withCalls()
}

// withCalls returns the activations that have long-running calls.
func (t *Table) withCalls() (list []*Activation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range t.active {
		if a.mayDefer() {
			list = append(list, a)
		}
	}
	return list
}

// NoteFailure reports that a call to the given kind has failed. If ctx is that of a long-running call, that may strand it; see
// [grains.LongCall].
func NoteFailure(ctx context.Context, kind string) {
	a := Of(ctx)
	handler, ok := actor.FromContext(ctx)
	if a == nil || !ok || !a.table.shutsDownWithout(kind) {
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

// shutsDownWithout reports whether this member is shutting down, and no host of kind is up.
func (t *Table) shutsDownWithout(kind string) bool {
	leaving := t.Roster.Self().Status == roster.Leaving
	hostedHere := !leaving && t.Kinds[kind] != nil
	return (leaving || t.WindsDown()) && !hostedHere && !t.Roster.HostedElsewhere(kind)
}
