package gateway

import (
	"fmt"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// semaphore counts the calls or the streams of one server.
type semaphore struct {
	limit  inspect.Limit
	advice string // for the log
	max    int64
	taken  atomic.Int64
}

// semaphores returns new counters for the limits, which must have their defaults. They are the same if streams count as calls.
func (l Limits) semaphores() (calls, streams *semaphore) {
	calls = &semaphore{limit: inspect.CallLimit, advice: "add members, or raise Limits.MaxCalls", max: int64(l.MaxCalls)}
	if l.MaxStreams == 0 {
		return calls, calls
	}
	return calls, &semaphore{limit: inspect.StreamLimit, advice: "add members, or raise Limits.MaxStreams", max: int64(l.MaxStreams)}
}

// tryAcquire reports whether there was a free permit, which the caller must then release.
func (p *semaphore) tryAcquire() bool {
	if p.taken.Add(1) > p.max {
		p.release()
		return false
	}
	return true
}

func (p *semaphore) release() { p.taken.Add(-1) }

// refuse returns the error for a caller that has got no permit. Unless g is nil, it counts the refusal, and logs the first of many.
func (p *semaphore) refuse(g *gateway) error {
	if g != nil && inspect.Of(g.node).Gateways.Refuse(p.limit) {
		g.node.System().Logger().Warn("gateway: refusing "+p.limit.String()+" past the limit",
			"error", fmt.Errorf("all %d places are taken; %s", p.max, p.advice))
	}
	return status.Errorf(codes.Unavailable, "gateway: more than %d concurrent %v; retry with backoff", p.max, p.limit)
}
