// Package measure provides helpers for the store benchmarks.
package measure

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

type account struct {
	Owner string
	Cents int64
}

// Changes returns the time taken by b.N requests that each change an actor's state. Every
// caller has its own virtual actor and sends one request at a time.
func Changes(b *testing.B, store state.Store, callers int) time.Duration {
	b.Helper()
	return Concurrently(b, callers, startAccounts(b, store, callers))
}

// startAccounts starts a member, and returns a function that changes the state of a caller's virtual actor.
func startAccounts(b *testing.B, store state.Store, callers int, opts ...cluster.KindOption) func(caller, i int) error {
	b.Helper()
	kind := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if cents, ok := ctx.Message().(int64); ok {
			a := state.Of[account](ctx)
			id, _ := cluster.IdentityOf(ctx)
			a.Owner, a.Cents = id.Identity, a.Cents+cents
			ctx.Respond(a.Cents)
		}
	}), append([]cluster.KindOption{state.Keep(store, state.Type[account]{}), cluster.Eventual()}, opts...)...)

	config := cluster.Configure("measure", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(kind), cluster.WithRequestTimeout(time.Minute))
	node := cluster.New(actor.NewSystem(), config)
	if err := node.Join(b.Context()); err != nil {
		b.Fatal(err)
	}

	b.Cleanup(func() { _ = node.Close() })
	change := func(caller, _ int) error {
		_, err := cluster.Request[int64](context.WithoutCancel(b.Context()), node, kind.ID(fmt.Sprint(caller)), int64(1))
		return err
	}
	concurrently(b, callers, callers, change) // activate the actors before timing
	return change
}

// Concurrently returns the time taken by b.N calls of f, divided among the given number
// of goroutines.
func Concurrently(b *testing.B, callers int, f func(caller, i int) error) time.Duration {
	b.Helper()
	return concurrently(b, callers, b.N, f)
}

func concurrently(b *testing.B, callers, calls int, f func(caller, i int) error) time.Duration {
	b.Helper()
	begin := time.Now()
	var all sync.WaitGroup
	for caller := range callers {
		all.Go(func() {
			for i := caller; i < calls; i += callers {
				if err := f(caller, i); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	return time.Since(begin)
}

// Report reports the library's throughput, both absolute and relative to the plain
// driver.
func Report(b *testing.B, library, plain time.Duration) {
	b.Helper()
	b.ReportMetric(float64(plain)/float64(library), "x-plain")
	b.ReportMetric(float64(b.N)/library.Seconds(), "changes/s")
	b.ReportMetric(0, "ns/op") // suppress it, since it would cover both measurements
}
