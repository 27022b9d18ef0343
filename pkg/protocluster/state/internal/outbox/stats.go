package outbox

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/queuestats"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// statsEvery is how often the leading member counts the calls for its metrics.
const statsEvery = 20 * time.Second

// RecordStats counts the waiting, running and failing calls in db, and records the result in the measurements of node. It does so
// regularly, while node is the first host of the given kind.
func RecordStats(ctx context.Context, node *cluster.Cluster, kind string, db inspect.Database) {
	metrics := inspect.Of(node)
	var watch queuestats.Watch
	clearMetrics := func() {
		watch = queuestats.Watch{}
		metrics.ObserveWork(kind, nil)
		metrics.ObserveDerived(kind, inspect.Derived{})
	}
	defer clearMetrics()
	for background.Sleep(ctx, statsEvery) {
		if !node.Internal(hooks.Key{}).Leads(kind) {
			clearMetrics()
			continue
		}
		// After an error, the last result stays. The sweeper reports a store that is failing.
		_ = storeclient.Once(ctx, statsEvery/2, func(ctx context.Context) error {
			found, err := queuestats.Take(ctx, node, db)
			if err != nil {
				return err
			}
			watch.Queues(found)
			metrics.ObserveWork(kind, found)
			for i := range found {
				metrics.OutboxFailing.Observe(found[i].Kind, found[i].FailingFor)
			}
			return nil
		})
		_ = storeclient.Once(ctx, statsEvery/2, func(ctx context.Context) error {
			found, err := queuestats.TakeDerived(ctx, node, db)
			if err == nil {
				watch.Derived(found)
				metrics.ObserveDerived(kind, found)
			}
			return err
		})
	}
}
