package subscriptions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// maxNotice is how long an erasure waits for a registry that would also find out from the store.
const maxNotice = time.Second

// Erase ends the subscriptions of id, except those to the topics in keep. If node is nil, it ends only those in store, and
// a registry finds out when it next reads that.
func Erase(ctx context.Context, node *cluster.Cluster, store driver.Store, id cluster.Identity, keep []string) error {
	topics := make(map[string]bool)
	if err := topicsOf(id).each(ctx, store, func(topic string) { topics[topic] = true }); err != nil {
		return err
	}
	change := &clusterpb.IdentityChange{Removed: []*clusterpb.Subscriber{{Kind: id.Kind, Id: []byte(id.Identity)}}}
	others := askOtherHosts(node, id.Kind, change)
	for _, answer := range others {
		reply, err := answer.Wait(ctx)
		if err != nil && !errors.Is(err, actor.ErrNoActor) {
			return fmt.Errorf("ask a member that hosts topics for the subscriptions: %w", err)
		}
		found, _ := reply.(*clusterpb.Subscriptions)
		for _, topic := range found.GetSubscribers() {
			topics[string(topic.GetId())] = true
		}
	}
	for _, topic := range keep {
		delete(topics, topic)
	}

	notice := &clusterpb.Subscriptions{Control: &clusterpb.Subscriptions_Change{Change: change}}
	patience, cancel := context.WithTimeout(ctx, maxNotice)
	defer cancel()
	return ForEach(slices.Collect(maps.Keys(topics)), func(topic string) error {
		err := remove(ctx, store, topic, id)
		if err != nil || node == nil || len(node.View().Hosts(RegistryKind)) == 0 {
			return err
		}
		told := node.RequestFuture(cluster.Identity{Kind: RegistryKind, Identity: topic}, notice, 0)
		if len(others) == 0 {
			_, _ = told.Wait(patience)
			return nil
		}
		_, err = told.Wait(ctx)
		return err
	})
}

// askOtherHosts asks for the topics of the subscriber that change removes. It asks the members that may keep the subscriptions
// of kind elsewhere than in that kind's store, which usually are none.
func askOtherHosts(node *cluster.Cluster, kind string, change *clusterpb.IdentityChange) (answers []*actor.Future) {
	if node == nil {
		return nil
	}
	volatile := areVolatile(node.Internal(bridge.Key{}).Kinds())
	for _, m := range node.View().Members {
		if m.Hosts(RegistryKind) && (volatile || !m.Hosts(kind)) {
			answers = append(answers, node.System().RequestFuture(actor.NewPID(m.Address, ClerkName), change, callTimeout))
		}
	}
	return answers
}
