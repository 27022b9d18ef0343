package local

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/tally"
)

// ask is a workload in which each caller sends requests one at a time.
type ask struct {
	callers, actors int
	asks            int  // approximate total
	latency         bool // measure latency and allocations instead of throughput
}

// A requester is a system that supports requests.
type requester interface {
	system
	// echo starts n actors that reply with the request.
	echo(n int)
	// ask sends m to the actor with index to and returns the reply. Callers are numbered
	// from 0.
	ask(ctx context.Context, caller, to int, m *tally.Tick) (any, error)
}

func requesterContenders(a ask) []bench.Contender {
	run := func(ctx context.Context, s requester) (bench.Sample, error) { return a.run(ctx, s) }
	return []bench.Contender{
		contender(bench.Protocluster, func() requester { return newProtocluster() }, run),
		contender(bench.ProtoActor, func() requester { return newProtoActor() }, run),
		contender("channel", func() requester { return newRequestChannels(a.callers) }, run),
	}
}

func (a ask) run(ctx context.Context, s requester) (bench.Sample, error) {
	s.echo(a.actors)
	each := a.asks / a.callers
	errs := make([]error, a.callers)
	var done sync.WaitGroup
	before := bench.Allocations()
	start := time.Now()
	for caller := range a.callers {
		done.Go(func() { errs[caller] = askInTurn(ctx, s, caller, caller%a.actors, each) })
	}
	done.Wait()
	took := time.Since(start)
	total := float64(each * a.callers)
	if a.latency {
		return bench.Sample{float64(took.Nanoseconds()) / total, float64(bench.Allocations()-before) / total}, errors.Join(errs...)
	}
	return bench.Sample{total / took.Seconds()}, errors.Join(errs...)
}

// askInTurn sends n requests and verifies each reply.
func askInTurn(ctx context.Context, s requester, caller, to, n int) error {
	messages := [2]tally.Tick{{Number: 0}, {Number: 1}}
	for i := range n {
		m := &messages[i%2]
		reply, err := s.ask(ctx, caller, to, m)
		if err != nil {
			return err
		}
		if reply != any(m) {
			return fmt.Errorf("local: caller %d received %v, want %v", caller, reply, m)
		}
	}
	return nil
}
