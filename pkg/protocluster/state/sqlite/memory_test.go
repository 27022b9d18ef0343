package sqlite_test

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// BenchmarkActivationMemory measures the heap that an idle activation uses after ten requests with idempotency keys. Its
// state is one number. SQLite keeps its own memory outside the heap.
func BenchmarkActivationMemory(b *testing.B) {
	type tally struct{ N int }
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			state.Of[tally](ctx).N += n
			ctx.Respond(n)
		}
	})
	for _, name := range []string{"keep", "durable", "durable with a reporter"} {
		b.Run(name, func(b *testing.B) {
			store := open(b, filepath.Join(b.TempDir(), "shop.db"))
			kind := cluster.NewKind("tally", props, state.Durable(store, state.Type[tally]{}), cluster.Eventual())
			if name == "keep" {
				kind = cluster.NewKind("tally", props, state.Keep(store, state.Type[tally]{}), cluster.Eventual())
			}
			config := cluster.Configure("measure", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
				remote.Configure("127.0.0.1", 0), cluster.WithKinds(kind), cluster.WithRequestTimeout(time.Minute))
			reporter := dashboard.NewReporter(dashboard.ReporterConfig{})
			if name == "durable with a reporter" {
				config = reporter.Watch(config)
			}
			node := cluster.New(actor.NewSystem(), config)
			if name == "durable with a reporter" {
				reporter.Attach(node)
			}
			require.NoError(b, node.Join(b.Context()))
			defer node.Close()
			activate(b, node, kind, "warm") // fills the buffers that don't grow with the number of activations
			for round := 0; b.Loop(); round++ {
				before := heap()
				n := activate(b, node, kind, fmt.Sprint(round))
				b.ReportMetric((heap()-before)/float64(n), "B/activation")
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// activate calls new identities that begin with prefix, and returns their number.
func activate(b *testing.B, node *cluster.Cluster, kind cluster.Kind, prefix string) int {
	b.Helper()
	const callers, each, requests = 100, 50, 10
	var all sync.WaitGroup
	for caller := range callers {
		all.Go(func() {
			for i := range each * requests {
				id := kind.ID(fmt.Sprint(prefix, "-", caller, "-", i/requests))
				_, err := cluster.Request[int](context.WithoutCancel(b.Context()), node, id, 1, cluster.WithIdempotencyKey(fmt.Sprint(i)))
				if !assert.NoError(b, err) {
					return
				}
			}
		})
	}
	all.Wait()
	return callers * each
}

func heap() float64 {
	runtime.GC()
	runtime.GC() // empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}
