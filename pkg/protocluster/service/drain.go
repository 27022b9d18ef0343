package service

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// A drain divides -drain among the steps of a shutdown, which follow one another.
type drain struct {
	node  *cluster.Cluster
	limit time.Duration
	spent time.Duration // on waiting for running calls
}

// callsEnd returns when the running calls are interrupted. That leaves time for the member to exit within the limit, unless a
// grain is then slow to stop.
func (d *drain) callsEnd() time.Time {
	return time.Now().Add(d.limit - grains.TimeToExit(d.limit) - d.spent)
}

// awaitLastCalls waits for the running calls that no other member could take over.
func (d *drain) awaitLastCalls(ctx context.Context) {
	if member := inspect.Of(d.node).Drainer.Load(); member != nil {
		began := time.Now()
		(*member).AwaitCallsAsSoleHost(ctx, d.callsEnd())
		d.spent += time.Since(began)
	}
}

// whileReady returns a context that ends when the member should stop reporting that it is ready. That is when running ends,
// except that a lone member first waits for its calls, because its callers have nowhere else to go.
func (d *drain) whileReady(running context.Context) (ready context.Context, stop func()) {
	ready, cancel := context.WithCancel(context.WithoutCancel(running))
	var watching sync.WaitGroup
	watching.Go(func() {
		defer cancel()
		select {
		case <-running.Done():
			d.awaitLastCalls(ready)
		case <-ready.Done():
		}
	})
	return ready, func() {
		cancel()
		watching.Wait()
	}
}

// leave hands off the member's activations and leaves the cluster.
func (d *drain) leave(ctx context.Context, logger *slog.Logger) error {
	logger.Info("draining", "timeout", d.limit.String())
	deadline := time.Now().Add(d.limit)
	if member := inspect.Of(d.node).Drainer.Load(); member != nil && (*member).LimitDeferrals(d.callsEnd()) {
		deadline = d.callsEnd().Add(min(d.limit, grains.AfterStay))
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
	defer cancel()
	if err := d.node.Leave(ctx); err != nil {
		return err
	}
	logger.Info("left")
	return nil
}
