package scale

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// maxProtoActor is the largest protoactor-go cluster measured. With 100 members, it does
// not converge within a minute.
const maxProtoActor = 30

// members returns the workload with n idle members.
func members(n int, quick bool) bench.Workload {
	window := 2 * time.Second
	if quick {
		window = 200 * time.Millisecond
	}
	names := []string{bench.Protocluster, bench.ProtoActor, bench.Eventual}
	if n > maxProtoActor {
		names = []string{bench.Protocluster, bench.Eventual}
	}
	return bench.Workload{
		Name:   fmt.Sprintf("members/%d", n),
		Title:  fmt.Sprintf("%d idle members", n),
		Growth: bench.Growth{Of: "members", Size: n},
		Metrics: []bench.Metric{
			{Name: "TCP segments", Unit: "/s", LessBetter: true},
			{Name: "CPU usage", Unit: "%", LessBetter: true},
			{Name: "join convergence time", Unit: "ns", LessBetter: true},
			{Name: "memory per member", Unit: "B", LessBetter: true},
		},
		Contenders: contenders("members", n, window, names...),
	}
}

// settling is the time allowed for gossip about the last join to die down.
const settling = 5 * time.Second

// together is the number of members that join concurrently, as in the rolling start of a
// large cluster.
const together = 10

// measureMembers starts all members but one, times the last join, and then measures the
// idle cluster.
func measureMembers(ctx context.Context, newGroup groupFactory, n int, window time.Duration) (bench.Sample, error) {
	c, err := newGroup(n)
	if err != nil {
		return nil, err
	}
	empty := bench.HeldBytes()
	for here := 0; here < n-1; {
		more := min(together, n-1-here)
		here += more
		if err := join(ctx, c, more, here); err != nil {
			return nil, err
		}
	}
	start := time.Now()
	if err := join(ctx, c, 1, n); err != nil {
		return nil, err
	}
	agreement := time.Since(start)
	held := bench.HeldBytes() - empty
	if !wait(ctx, min(settling, 5*window)) {
		return nil, context.Cause(ctx)
	}
	segments, used, err := usage()
	if err != nil {
		return nil, err
	}
	start = time.Now()
	if !wait(ctx, window) {
		return nil, context.Cause(ctx)
	}
	moreSegments, moreUsed, err := usage()
	took := time.Since(start).Seconds()
	return bench.Sample{float64(moreSegments.since(segments)) / took, 100 * (moreUsed - used).Seconds() / took,
		float64(agreement), float64(held) / float64(n)}, err
}

// segmentCounts holds the number of TCP data segments that each open socket has sent. The key is the socket's cookie, which
// unlike its descriptor is never reused.
type segmentCounts map[uint64]int64

// since returns the number of segments sent since the earlier counts, on the connections that are still open.
func (c segmentCounts) since(earlier segmentCounts) (sent int64) {
	for socket, n := range c {
		sent += n - earlier[socket]
	}
	return sent
}

// join starts more members and waits until every member's view has n members.
func join(ctx context.Context, c group, more, n int) error {
	joining, ctx := errgroup.WithContext(ctx)
	joining.Go(func() error { return c.add(ctx, more) })
	joining.Go(func() error {
		return bench.Until(ctx, fmt.Sprintf("%d members agree", n), func() bool { return c.agreed(n) })
	})
	return joining.Wait()
}

func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
