package cluster

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/gen/benchpb"
	"github.com/protocluster/workshop/benchmarks/internal/remote"
)

// failover is a workload that kills one of two hosting processes and measures the time
// until every virtual actor responds again.
type failover struct {
	callers int
	grains  int
}

func failovers(quick bool) bench.Workload {
	f := failover{callers: 64, grains: bench.Pick(quick, 128, 1_000)}
	w := bench.Workload{Name: "cluster/failover", Title: fmt.Sprintf("Failover of %d virtual actors from a new member", f.grains),
		Metrics: []bench.Metric{{Unit: "ns", LessBetter: true}}}
	for _, s := range systems() {
		round := 0
		w.Contenders = append(w.Contenders, s.contender(elsewhere, nothing, func(ctx context.Context, n node) (bench.Sample, error) {
			round++
			return f.run(ctx, n, fmt.Sprint(round, "-"))
		}))
	}
	return w
}

// run starts a member, activates virtual actors whose identities begin with prefix, and
// kills the member.
func (f failover) run(ctx context.Context, n node, prefix string) (bench.Sample, error) {
	victim, err := n.launch(ctx)
	if err != nil {
		return nil, err
	}
	defer victim.Kill()
	if err := bench.Until(ctx, "two members host actors", func() bool { return n.hosts() == 2 }); err != nil {
		return nil, err
	}
	if err := f.each(ctx, n, prefix); err != nil {
		return nil, err
	}
	if err := f.mustHost(ctx, n, prefix, victim.Address); err != nil {
		return nil, err
	}
	start := time.Now()
	victim.Kill()
	if err := f.each(ctx, n, prefix); err != nil {
		return nil, err
	}
	took := time.Since(start)
	return bench.Sample{float64(took)}, bench.Until(ctx, "the killed member is removed", func() bool { return n.hosts() == 1 })
}

// mustHost returns an error unless at least a quarter of the virtual actors are at
// address.
func (f failover) mustHost(ctx context.Context, n node, prefix, address string) error {
	there := 0
	for i := range f.grains {
		at, err := n.locate(ctx, prefix+strconv.Itoa(i))
		if err != nil {
			return err
		}
		if at == address {
			there++
		}
	}
	if there < f.grains/4 {
		return fmt.Errorf("cluster: only %d of %d actors are on the member to be killed", there, f.grains)
	}
	return nil
}

// each sends a request to every virtual actor, retrying until it responds.
func (f failover) each(ctx context.Context, n node, prefix string) error {
	payload := remote.Payload()
	_, err := bench.Callers(ctx, f.callers, (f.grains+f.callers-1)/f.callers, func(ctx context.Context, caller, i int) error {
		m := remote.NewRequest(caller, i, payload)
		identity := prefix + strconv.Itoa((i*f.callers+caller)%f.grains)
		for {
			reply, err := try(ctx, n, identity, m)
			if err == nil {
				return remote.CheckReply(reply, m)
			}
			select {
			case <-time.After(10 * time.Millisecond):
			case <-ctx.Done():
				return fmt.Errorf("cluster: actor %s did not respond: %w", identity, err)
			}
		}
	})
	return err
}

// try sends one request with a timeout of one second.
func try(ctx context.Context, n node, identity string, m *benchpb.Item) (*benchpb.Item, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return n.request(ctx, identity, m)
}
