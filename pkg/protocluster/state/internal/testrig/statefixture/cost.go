package statefixture

import (
	"log/slog"
	"runtime"
	"slices"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// MeasuredCalls is how often [BytesPerCall] runs its step.
const MeasuredCalls = 101

// BytesPerCall runs prepare on [Ada], and returns the memory that a typical call of step then allocates. It uses a node outside a
// synctest bubble, because in virtual time a large state is spared none of its checks.
func BytesPerCall(t *testing.T, kind cluster.Kind, prepare, step Step) uint64 {
	t.Helper()
	system := actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)))
	node := cluster.New(system, cluster.Configure("shop", test.NewTestProvider(test.NewInMemAgent()), partition.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(kind)))
	must(t, node.Join(t.Context()))
	defer func() { must(t, node.Leave(t.Context())) }()
	call := func(f Step) {
		_, err := cluster.Request[any](t.Context(), node, Ada(), f)
		must(t, err)
	}

	call(prepare)
	sizes := make([]uint64, MeasuredCalls)
	for i := range sizes {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		call(step)
		runtime.ReadMemStats(&after)
		sizes[i] = after.TotalAlloc - before.TotalAlloc
	}
	slices.Sort(sizes)
	return sizes[len(sizes)/4] // leaves out the checks, the snapshots and the growth of the store
}
