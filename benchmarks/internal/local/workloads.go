package local

import (
	"context"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// Workloads returns the workloads of this package.
func Workloads(quick bool) []bench.Workload {
	messages := bench.Pick(quick, 20_000, 2_000_000)
	asks := bench.Pick(quick, 2_000, 100_000)
	tells := []bench.Metric{{Unit: "/s"}, {Name: "allocations each", LessBetter: true}}
	return []bench.Workload{
		{Name: "local/tell/1to1", Title: "Local send, 1 sender → 1 actor", Metrics: tells,
			Slices:     5, // the result varies widely between processes
			Contenders: senderContenders(tell{senders: 1, actors: 1, messages: messages})},
		{Name: "local/tell/8to8", Title: "Local send, 8 senders → 8 actors", Metrics: tells,
			Contenders: senderContenders(tell{senders: 8, actors: 8, pairs: true, messages: messages})},
		{Name: "local/tell/8to1", Title: "Local send, 8 senders → 1 actor", Metrics: tells,
			Contenders: senderContenders(tell{senders: 8, actors: 1, messages: messages})},
		{Name: "local/tell/1to1000", Title: "Local send, 1 sender → 1000 actors", Metrics: tells,
			Contenders: senderContenders(tell{senders: 1, actors: 1000, messages: messages})},
		{Name: "local/ask/1to1", Title: "Local request, 1 caller", Metrics: []bench.Metric{
			{Name: "latency", Unit: "ns", LessBetter: true},
			{Name: "allocations each", LessBetter: true},
		}, Contenders: requesterContenders(ask{callers: 1, actors: 1, asks: asks, latency: true})},
		{Name: "local/ask/64to1", Title: "Local request, 64 callers → 1 actor",
			Metrics:    []bench.Metric{{Unit: "/s"}},
			Contenders: requesterContenders(ask{callers: 64, actors: 1, asks: 2 * asks})},
		{Name: "local/ask/64to64", Title: "Local request, 64 callers → 64 actors",
			Metrics:    []bench.Metric{{Unit: "/s"}},
			Contenders: requesterContenders(ask{callers: 64, actors: 64, asks: 2 * asks})},
		{Name: "local/spawn", Title: "Spawn idle actors", Metrics: []bench.Metric{
			{Unit: "/s"},
			{Name: "memory per actor", Unit: "B", LessBetter: true},
		}, Contenders: spawners(bench.Pick(quick, 5_000, 200_000))},
	}
}

// A system is a set of actors, numbered from 0, that lasts for one run.
type system interface {
	// close stops the system. It must be called only once.
	close(ctx context.Context) error
}

// contender returns a contender that creates a new system for each run.
func contender[S system](name string, open func() S, run func(ctx context.Context, s S) (bench.Sample, error)) bench.Contender {
	once := func(ctx context.Context) (bench.Sample, error) {
		s := open()
		sample, err := run(ctx, s)
		ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		if ended := s.close(ending); err == nil {
			err = ended
		}
		return sample, err
	}
	return bench.Contender{Name: name, Open: func(context.Context) (*bench.Instance, error) {
		return &bench.Instance{Run: once}, nil
	}}
}
