package remote

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/gen/benchpb"
)

// ask is a workload in which each caller sends requests one at a time.
type ask struct {
	callers int
	asks    int // approximate total
}

// A requester is a peer that can send requests.
type requester interface {
	peer
	// ask sends m and returns the reply, which should equal m. Callers are numbered from
	// 0.
	ask(ctx context.Context, caller int, m *benchpb.Item) (*benchpb.Item, error)
}

func requesterContenders(a ask) []bench.Contender {
	contenders := []bench.Contender{
		contender(bench.Protocluster, func(ctx context.Context, at string) (requester, error) {
			return connectProtocluster(ctx, at, echoes)
		}, a.run),
		contender(bench.ProtoActor, func(ctx context.Context, at string) (requester, error) { return connectProtoActor(ctx, at) }, a.run),
		contender(grpcStream, func(ctx context.Context, address string) (requester, error) {
			return connectStream(ctx, address, a.callers)
		}, a.run),
		contender(grpcUnary, func(_ context.Context, at string) (requester, error) { return connectUnary(at) }, a.run),
	}
	socket := func(ctx context.Context, at string) (requester, error) { return connectTCP(ctx, at, a.callers) }
	if a.callers == 1 {
		socket = func(ctx context.Context, at string) (requester, error) { return connectPingPong(ctx, at) }
	}
	return append(contenders, contender(tcp, socket, a.run))
}

// run returns the median latency for a single caller, or the throughput and p99 latency
// for several.
func (a ask) run(ctx context.Context, p requester) (bench.Sample, error) {
	payload := Payload()
	times, err := bench.Callers(ctx, a.callers, a.asks/a.callers, func(ctx context.Context, caller, i int) error {
		m := NewRequest(caller, i, payload)
		reply, err := p.ask(ctx, caller, m)
		if err != nil {
			return err
		}
		return CheckReply(reply, m)
	})
	switch {
	case err != nil:
		return nil, err
	case a.callers == 1:
		return bench.Sample{times.Percentile(50)}, nil
	}
	return bench.Sample{times.Rate(), times.Percentile(99)}, nil
}

// Payload returns the payload of the smallest message.
func Payload() []byte { return make([]byte, payloadOf(smallest)) }

// NewRequest returns a caller's ith request.
func NewRequest(caller, i int, payload []byte) *benchpb.Item {
	return &benchpb.Item{From: uint32(caller), Number: uint32(i), Payload: payload}
}

// CheckReply returns an error unless reply matches the request.
func CheckReply(reply, request *benchpb.Item) error {
	if reply.GetFrom() == request.From && reply.GetNumber() == request.Number && len(reply.GetPayload()) == len(request.Payload) {
		return nil
	}
	return fmt.Errorf("remote: request %v got reply %v", request, reply)
}

// Asks returns the "remote ask" contender, a baseline for the cluster workloads that
// calls plain actors in another process. which selects the target of a caller's ith
// request. It should match the other contenders' access pattern, because a recently used
// actor is cheaper to call.
func Asks(callers, asks, actors int, which func(caller, i int) int) bench.Contender {
	target := server(bench.Protocluster)
	return bench.Contender{Name: "remote ask", Open: open(target, func(ctx context.Context, at string) (requester, error) {
		p, err := connectProtocluster(ctx, at, actors)
		return walk{p, which}, err
	}, ask{callers: callers, asks: asks}.run, fmt.Sprint(actors))}
}

// walk is a requester that selects the target of each request with which.
type walk struct {
	*protocluster
	which func(caller, i int) int
}

func (w walk) ask(ctx context.Context, caller int, m *benchpb.Item) (*benchpb.Item, error) {
	return w.protocluster.ask(ctx, w.which(caller, int(m.GetNumber())), m)
}
