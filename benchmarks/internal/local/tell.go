package local

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/tally"
)

// tell is a workload of one-way messages.
type tell struct {
	senders, actors int
	pairs           bool // each sender has its own actor; otherwise senders cycle through all actors
	messages        int  // approximate total
}

// A sender is a system that supports one-way messages.
type sender interface {
	system
	// count starts one actor per counter. Each calls done after its last message.
	count(counters []*tally.Counter, done func())
	// send distributes ticks round-robin over the actors in the range [first, last).
	send(first, last int, ticks []tally.Tick)
}

func senderContenders(t tell) []bench.Contender {
	return []bench.Contender{
		contender(bench.Protocluster, func() sender { return newProtocluster() }, t.run),
		contender(bench.ProtoActor, func() sender { return newProtoActor() }, t.run),
		contender("channel", func() sender { return newChannels() }, t.run),
		contender("mailbox", func() sender { return newMailboxes() }, t.run),
		contender("pool", func() sender { return newPool() }, t.run),
	}
}

// run measures the time from sending the first message to handling the last.
func (t tell) run(ctx context.Context, s sender) (bench.Sample, error) {
	ticks, counters := t.prepare()
	var handled sync.WaitGroup
	handled.Add(t.actors)
	s.count(counters, handled.Done)
	before := bench.Allocations()
	start := time.Now()
	for from := range t.senders {
		first, last := 0, t.actors
		if t.pairs {
			first, last = from, from+1
		}
		go s.send(first, last, ticks[from])
	}
	if err := tally.Await(ctx, &handled); err != nil {
		return nil, err
	}
	took := time.Since(start)
	total := float64(t.senders * len(ticks[0]))
	return bench.Sample{total / took.Seconds(), float64(bench.Allocations()-before) / total}, tally.Check(counters)
}

// prepare returns each sender's messages and each actor's counter.
func (t tell) prepare() ([][]tally.Tick, []*tally.Counter) {
	receivers := t.actors // per sender
	if t.pairs {
		receivers = 1
	}
	each := t.messages / t.senders // per sender
	each -= each % receivers
	counters := make([]*tally.Counter, t.actors)
	for i := range counters {
		counters[i] = tally.NewCounter(t.senders, each*t.senders/t.actors)
	}
	return tally.Ticks(t.senders, receivers, each), counters
}

// inTurn calls send for each tick, cycling through actors.
func inTurn[A any](actors []A, ticks []tally.Tick, send func(to A, m *tally.Tick)) {
	to := 0
	for i := range ticks {
		send(actors[to], &ticks[i])
		if to++; to == len(actors) {
			to = 0
		}
	}
}
