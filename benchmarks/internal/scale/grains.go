package scale

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// idle returns the workload with n idle virtual actors on one member.
func idle(n int) bench.Workload {
	return bench.Workload{
		Name:   fmt.Sprintf("grains/%d", n),
		Title:  fmt.Sprintf("%d virtual actors on one member", n),
		Growth: bench.Growth{Of: "identities", Size: n},
		Metrics: []bench.Metric{
			{Name: "activations", Unit: "/s"},
			{Name: "memory per actor", Unit: "B", LessBetter: true},
		},
		Contenders: contenders("grains", n, 0, bench.Protocluster, bench.ProtoActor),
	}
}

// measureGrains activates n virtual actors from 64 callers.
func measureGrains(ctx context.Context, newGroup groupFactory, n int, _ time.Duration) (bench.Sample, error) {
	c, err := newGroup(1)
	if err != nil {
		return nil, err
	}
	if err := c.add(ctx, 1); err != nil {
		return nil, err
	}
	if err := bench.Until(ctx, "the member has joined", func() bool { return c.agreed(1) }); err != nil {
		return nil, err
	}
	if err := c.activate(ctx, "first"); err != nil { // waits until the member may host actors
		return nil, err
	}
	const callers = 64
	each := (n + callers - 1) / callers
	before := bench.HeldBytes()
	times, err := bench.Callers(ctx, callers, each, func(ctx context.Context, caller, i int) error {
		return c.activate(ctx, strconv.Itoa(caller*each+i))
	})
	if err != nil {
		return nil, err
	}
	return bench.Sample{times.Rate(), float64(bench.HeldBytes()-before) / float64(each*callers)}, nil
}
