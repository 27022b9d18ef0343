package subscriptions

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// maxNotice is how long an erasure waits for the topics to learn of it.
const maxNotice = time.Second

// Erase ends the subscriptions that store has for id, except those to the topics in keep. It also tells the running topics, unless
// node is nil. One that isn't told finds out when its registry next reads the store.
func Erase(ctx context.Context, node *cluster.Cluster, store driver.Store, id cluster.Identity, keep []string) error {
	var topics []string
	err := topicsOf(id).each(ctx, store, func(topic string) {
		if !slices.Contains(keep, topic) {
			topics = append(topics, topic)
		}
	})
	if err != nil || len(topics) == 0 {
		return err
	}

	change := &clusterpb.IdentityChange{Removed: []*clusterpb.Subscriber{{Kind: id.Kind, Id: []byte(id.Identity)}}}
	notice := &clusterpb.Subscriptions{Control: &clusterpb.Subscriptions_Change{Change: change}}
	patience, cancel := context.WithTimeout(ctx, maxNotice)
	defer cancel()
	return ForEach(topics, func(topic string) error {
		if err := remove(ctx, store, topic, id); err != nil {
			return err
		}
		if node != nil && len(node.View().Hosts(RegistryKind)) > 0 {
			_, _ = node.RequestFuture(cluster.Identity{Kind: RegistryKind, Identity: topic}, notice, 0).Wait(patience)
		}
		return nil
	})
}
