package remote

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/gen/benchpb"
	"github.com/protocluster/workshop/benchmarks/internal/tally"
)

// smallest is the encoded size of the smallest message, in bytes.
const smallest = 32

// tell is a workload in which each sender sends one-way messages to its own receiver.
type tell struct {
	senders  int
	messages int  // total
	bytes    int  // encoded size of each message
	cost     bool // measure time per message instead of throughput
}

// A sender is a peer that can send one-way messages.
type sender interface {
	peer
	// tell makes each sender send n messages to its receiver. It returns the count once
	// all messages have arrived or ctx is done.
	tell(ctx context.Context, senders, n int, payload []byte) (*benchpb.Tally, error)
}

func senderContenders(t tell) []bench.Contender {
	return []bench.Contender{
		contender(bench.Protocluster, func(ctx context.Context, at string) (sender, error) {
			return connectProtocluster(ctx, at, echoes)
		}, t.run),
		contender(bench.ProtoActor, func(ctx context.Context, at string) (sender, error) { return connectProtoActor(ctx, at) }, t.run),
		contender(grpcStream, func(ctx context.Context, at string) (sender, error) { return connectStream(ctx, at, 0) }, t.run),
		contender(tcp, func(_ context.Context, at string) (sender, error) { return tcpSender{at}, nil }, t.run),
	}
}

// run measures the time from sending the first message until the last is confirmed.
func (t tell) run(ctx context.Context, p sender) (bench.Sample, error) {
	n := t.messages / t.senders
	payload := make([]byte, payloadOf(t.bytes))
	start := time.Now()
	received, err := p.tell(ctx, t.senders, n, payload)
	took := time.Since(start)
	if err != nil {
		return nil, err
	}
	total := n * t.senders
	if int(received.Messages) != total || received.Misplaced > 0 {
		return nil, &tally.LossError{Want: total, Got: int(received.Messages), Misplaced: int(received.Misplaced)}
	}
	if t.cost {
		return bench.Sample{float64(took) / float64(total)}, nil
	}
	return bench.Sample{float64(total) / took.Seconds()}, nil
}

// payloadOf returns the payload length that gives an Item the given encoded size.
func payloadOf(bytes int) int {
	const numbers, tag = 2 * (1 + 4), 1
	length := bytes - numbers - tag - 1
	for size := 128; length >= size && size <= math.MaxInt32; size *= 128 {
		length-- // the varint length prefix grows by one byte
	}
	return length
}

// items yields one sender's messages. Each is allocated separately, because an actor may
// retain it.
func items(from, n int, payload []byte) func(yield func(*benchpb.Item) bool) {
	return func(yield func(*benchpb.Item) bool) {
		for number := range n {
			if !yield(&benchpb.Item{From: uint32(from), Number: uint32(number), Payload: payload}) {
				return
			}
		}
	}
}

// A controller sends control messages to receivers.
type controller interface {
	// command sends m to a receiver and returns its Tally.
	command(ctx context.Context, receiver int, m any) (*benchpb.Tally, error)
}

// expect prepares receivers 0 to senders-1 for n messages each.
func expect(ctx context.Context, o controller, senders, n int) error {
	for receiver := range senders {
		m := &benchpb.Expect{Senders: uint32(senders), Messages: uint32(n)}
		if _, err := o.command(ctx, receiver, m); err != nil {
			return fmt.Errorf("remote: receiver %d: %w", receiver, err)
		}
	}
	return nil
}

// await waits for all messages and returns the total count. If some are missing, it
// returns the partial count shortly before ctx's deadline.
func await(ctx context.Context, o controller, senders int) (*benchpb.Tally, error) {
	const margin = 5 * time.Second
	waiting, cancel := ctx, context.CancelFunc(func() {})
	if end, ok := ctx.Deadline(); ok {
		waiting, cancel = context.WithDeadline(ctx, end.Add(-margin))
	}
	defer cancel()
	var sum benchpb.Tally
	for receiver := range senders {
		got, err := o.command(waiting, receiver, &benchpb.Await{})
		if err != nil {
			var late error
			if got, late = o.command(ctx, receiver, &benchpb.Await{Now: true}); late != nil {
				return nil, errors.Join(err, late)
			}
		}
		sum.Messages += got.Messages
		sum.Misplaced += got.Misplaced
	}
	return &sum, nil
}
