package state

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/sweep"
)

// sweepStore sweeps store until ctx is done, as one of the hosts of kind.
func sweepStore(ctx context.Context, node *cluster.Cluster, kind string, store Store) {
	e := effectsOf(store)
	if e.EffectStore == nil {
		return
	}
	var outbox sweep.Outbox
	if e.noOutbox == nil {
		o := sweptOutbox{store: e, name: kind, node: node}
		o.work, _ = workOf(store)
		if source, ok := store.(scan.Source); ok {
			o.scan = source.Internal(bridge.Key{}, store)
		}
		outbox = o
	}
	var replies sweep.Replies
	if e.noReplies == nil {
		replies = e
	}
	sweep.Run(ctx, node, outbox, replies, func() bool { return isFirstHost(node, kind) })
}

// A sweptOutbox is a store as a sweep.Outbox.
type sweptOutbox struct {
	store EffectStore
	scan  scan.Func // nil if the store has only Backlog
	work  WorkStore // nil if the store has no pauses and queues
	name  string    // of the database among those of the node
	node  *cluster.Cluster
}

func (o sweptOutbox) Indexed() bool { return o.scan != nil }

func (o sweptOutbox) Heads(ctx context.Context, after scan.Key, until time.Time, limit int) (heads []scan.Head, err error) {
	if o.scan != nil {
		return o.scan(ctx, after, until, limit)
	}
	backlog, err := o.store.Backlog(ctx, until, after.To, limit)
	for _, m := range backlog {
		key := scan.Key{Wake: m.Wake, To: m.To, From: m.From}
		heads = append(heads, scan.Head{Key: key, ID: m.ID, Due: m.Due, Attempts: m.Attempts})
	}
	return heads, err
}

func (o sweptOutbox) Fail(ctx context.Context, h scan.Head, cause error) error {
	m := Message{ID: h.ID, From: h.From, To: h.To, Due: h.Due, Attempts: h.Attempts, Error: cause.Error()}
	return o.store.Postpone(ctx, failAttempt(o.node.System().Logger(), &posted{Message: m}, RetryPolicy{}, cause))
}

func (o sweptOutbox) CountParked(ctx context.Context, limit int) (int, error) {
	parked, err := o.store.Parked(ctx, limit)
	return len(parked), err
}

func (o sweptOutbox) ObservePauses(ctx context.Context) error {
	if o.work == nil {
		return nil
	}
	found, err := database{o.work.(Store)}.Pauses(ctx)
	if err == nil {
		inspect.Of(o.node).ObservePauses(o.name, found)
	}
	return err
}

func (o sweptOutbox) HasQueue(ctx context.Context, kind string) (bool, error) {
	if o.work == nil {
		return false, nil
	}
	methods, err := o.work.QueuedMethods(ctx, kind)
	return len(methods) > 0, err
}
