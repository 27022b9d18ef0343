package outbox

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/queuestats"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/planning"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file serves monitoring. A census counts the calls that are waiting, running or failing. The leading member takes one
// regularly for its metrics, and asks the dispatcher of each member what that is running.

const (
	// censusEvery is how often the leading member counts the calls for its metrics.
	censusEvery = 20 * time.Second
	// maxReported limits the running attempts in one member's report.
	maxReported = 20_000
)

// RecordStats records the census of db in the measurements of node, while that is the first host of the delivery kind.
func RecordStats(ctx context.Context, node *cluster.Cluster, kind string, db inspect.Database) {
	metrics := inspect.Of(node)
	var watch queuestats.Watch
	clearMetrics := func() {
		watch = queuestats.Watch{}
		metrics.ObserveWork(kind, nil)
		metrics.ObserveDerived(kind, inspect.Derived{})
	}
	defer clearMetrics()
	for background.Sleep(ctx, censusEvery) {
		if !node.Internal(hooks.Key{}).Leads(kind) {
			clearMetrics()
			continue
		}
		// After an error, the last result stays. The sweeper reports a store that is failing.
		_ = storeclient.Once(ctx, censusEvery/2, func(ctx context.Context) error {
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
		_ = storeclient.Once(ctx, censusEvery/2, func(ctx context.Context) error {
			found, err := queuestats.TakeDerived(ctx, node, db)
			if err == nil {
				watch.Derived(found)
				metrics.ObserveDerived(kind, found)
			}
			return err
		})
	}
}

// reportAttempts answers a census with the attempts that this member is running, and the limit and speed of each method.
func (d *dispatcher) reportAttempts() *statepb.Attempts {
	now := time.Now()
	reply := &statepb.Attempts{Uptime: int64(now.Sub(d.created))}
	d.running.each(d.node, func(p *Attempt, began time.Time) {
		if len(reply.Running) < maxReported {
			a := &statepb.Attempts_Running{Id: OriginalID(p.ID), Method: p.Method, Receiver: p.To.Identity, Age: int64(now.Sub(began))}
			if blocksSender := !p.Delayed && !p.stashed.Load() && p.placeholderID() == ""; blocksSender {
				a.Blocks = p.From.Kind + "/" + p.From.Identity
			}
			reply.Running = append(reply.Running, a)
		}
	})

	for _, m := range d.allMethods() {
		timing := m.permits.timing()
		pace := &statepb.Attempts_Pace{Method: m.name, Permits: int64(m.limit.Permits()), Interval: int64(m.limit.Interval()),
			Takes: int64(timing.meanDuration), Grouped: m.groupOf != nil, GroupPermits: int64(m.limit.PerGroup),
			Usual: int64(timing.meanSuccess), Offers: m.queueRunner.overdueOffers()}
		if !timing.lastStart.IsZero() {
			pace.SinceStart = new(int64(max(d.now().Sub(timing.lastStart), 0)))
		}
		reply.Paces = append(reply.Paces, pace)
	}
	return reply
}

// overdueOffers returns the offers to queued calls that their receivers have not answered within overdueAfter.
func (qr *queueRunner) overdueOffers() (slow []*statepb.Attempts_Running) {
	qr.openOffers.Range(func(call, at any) bool {
		if c, age := call.(*planning.Call), time.Since(at.(time.Time)); age >= overdueAfter {
			slow = append(slow, &statepb.Attempts_Running{Id: c.ID, Receiver: c.Receiver, Age: int64(age)})
		}
		return len(slow) < maxReported
	})
	return slow
}

// reportGroups returns the group of each receiver in request, as the function state.Groups.Of of the method names it.
func (d *dispatcher) reportGroups(request *statepb.Groups) *statepb.Groups {
	reply := new(statepb.Groups)
	if d.groups[request.GetMethod()] != nil {
		m := d.ensureMethod(request.GetMethod())
		for _, receiver := range request.GetNames() {
			reply.Names = append(reply.Names, m.groupOf(receiver))
		}
	}
	return reply
}
