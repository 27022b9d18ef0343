package pubsub

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
)

// pruneEvery is how often the records of ended subscriptions are deleted. The first time is after pruneAfter.
const pruneAfter, pruneEvery = 10 * time.Minute, 6 * time.Hour

// maintenance is the background work of a member that hosts registries.
type maintenance struct{ stores *subscriptions.Stores }

// startQueryActor starts the member's query actor, which runs until the system stops.
func startQueryActor(_ context.Context, c *cluster.Cluster) {
	if ext, err := extensionOf(c); err == nil {
		props := actor.PropsFromFunc(queryActor{ext}.Receive)
		_, _ = c.System().SpawnNamed(props, queryActorName) // it fails only if the system is stopping
	}
}

func (u maintenance) prune(ctx context.Context, c *cluster.Cluster) {
	for wait := pruneAfter; background.Sleep(ctx, wait); wait = pruneEvery {
		if !c.Internal(hooks.Key{}).Leads(subscriptions.RegistryKind) {
			continue
		}
		if err := u.stores.Prune(ctx); err != nil && ctx.Err() == nil {
			c.System().Logger().Warn("pubsub: failed to delete the rows of ended subscriptions", "error", err)
		}
	}
}
