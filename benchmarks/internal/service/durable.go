package service

import (
	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// durableWorkloads returns the workloads that use state.Durable.
func (e effects) durableWorkloads() []bench.Workload {
	return []bench.Workload{e.throughput("transfer-3members", "Transfers through the outbox, 3 members", transferToAny,
		entry{bench.Protocluster, e.some, grainBank{members: 3, keep: durable}.open},
		entry{oneMember, e.some, grainBank{members: 1, keep: durable}.open},
		entry{plainPgx, e.some, openPgxBank})}
}

func durable(store state.Store) cluster.KindOption {
	return state.Durable(store, state.Type[accountState]{})
}
