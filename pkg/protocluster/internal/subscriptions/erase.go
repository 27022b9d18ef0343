package subscriptions

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// MaxNotice is how long an erasure waits for a member that it doesn't depend on.
const MaxNotice = time.Second

// Erase calls commit, which stores the erasure c, and then ends the subscriptions of c.ID, except those to the topics in keep. If
// commit fails, they remain. If node is nil, Erase ends only those in store, and a registry finds out when it next reads that.
//
// A store can't do both in one transaction. Erase therefore first notes c.Writer in each subscription, so that [Resume] can end
// them if it is interrupted after commit. Publications can still arrive afterward. The subscriber drops them, with [StatusIn].
func Erase(ctx context.Context, node *cluster.Cluster, store driver.Store, c *driver.Change, keep []string, commit func() error) error {
	topics, err := topicsOf(c.ID).names(ctx, store)
	if err == nil {
		topics = slices.DeleteFunc(topics, func(topic string) bool { return slices.Contains(keep, topic) })
		err = forEach(topics, func(topic string) error { return topicsOf(c.ID).write(ctx, store, topic, erasing, c.Writer) })
	}
	if err != nil {
		return fmt.Errorf("%w: %w", actor.ErrNotDelivered, err)
	}

	if err := commit(); err != nil {
		return err
	}
	if err := end(ctx, node, store, c.ID, topics); err != nil {
		return fmt.Errorf("end the subscriptions of the erased identity: %v", err) //nolint:errorlint // err may claim that nothing changed
	}
	return nil
}

// Resume ends the subscriptions that Erase has left of an erased identity, whose record has the given Writer.
func Resume(ctx context.Context, node *cluster.Cluster, store driver.Store, id cluster.Identity, writer uint64) error {
	topics, err := topicsOf(id).names(ctx, store)
	if err != nil {
		return err
	}

	var left []string
	for _, topic := range topics {
		r, err := topicsOf(id).load(ctx, store, topic)
		if err != nil {
			return err
		}
		if r.State.Type == erasing && r.Writer == writer {
			left = append(left, topic)
		}
	}
	return end(ctx, node, store, id, left)
}

// DropKind ends the subscriptions that store has for the identities of a kind, unless dryRun is set. It returns their number.
// A registry finds out when it next reads store.
func DropKind(ctx context.Context, store driver.Store, kind string, dryRun bool) (n int, _ error) {
	ids := make(map[cluster.Identity]bool)
	err := allSubscribers.each(ctx, store, func(name string) {
		if identity, ok := strings.CutPrefix(name, kind+"/"); ok {
			ids[cluster.Identity{Kind: kind, Identity: identity}] = true
			n++
		}
	})
	if err != nil || dryRun {
		return n, err
	}

	return n, forEach(slices.Collect(maps.Keys(ids)), func(id cluster.Identity) error {
		topics, err := topicsOf(id).names(ctx, store)
		if err != nil {
			return err
		}
		return end(ctx, nil, store, id, topics)
	})
}

// end ends the subscriptions of id to topics in store, and tells their registries unless node is nil.
func end(ctx context.Context, node *cluster.Cluster, store driver.Store, id cluster.Identity, topics []string) error {
	volatile := node != nil && areVolatile(node.Internal(hooks.Key{}).Kinds())

	// A registry that has the store only needs to hear of the change, so the erasures of many subscribers share their commits.
	erased := []*clusterpb.Subscriber{{Kind: id.Kind, Id: []byte(id.Identity)}}
	notice := NewChange(&clusterpb.IdentityChange{Removed: erased, Stored: !volatile})
	tell := func(topic string, timeout time.Duration) error {
		_, err := node.RequestFuture(cluster.Identity{Kind: RegistryKind, Identity: topic}, notice, timeout).Wait(ctx)
		return err
	}
	return forEach(topics, func(topic string) error {
		hasRegistry := node != nil && len(node.View().Hosts(RegistryKind)) > 0
		if hasRegistry && volatile { // it doesn't read store, which has to lead the next attempt to it
			if err := tell(topic, 0); err != nil {
				return err
			}
		}
		err := remove(ctx, store, topic, id)
		if err == nil && hasRegistry && !volatile {
			_ = tell(topic, MaxNotice) // a registry that can't be reached finds out when it next reads the store
		}
		return err
	})
}

// Track calls change, which subscribes or unsubscribes id. An erasure of id must be able to find the subscription, so Track
// refuses to subscribe a grain whose store the hosts of topics are known to lack.
func Track(ctx context.Context, node *cluster.Cluster, topic string, id cluster.Identity, on bool, change func() error) error {
	if kinds := node.Internal(hooks.Key{}).Kinds(); areVolatile(kinds) {
		if err := change(); err != nil {
			return err
		}
		return trackInMemory(ctx, kinds, topic, id, on)
	}

	lacksKind := func(m cluster.Member) bool { return !m.Hosts(id.Kind) }
	if on && slices.ContainsFunc(node.View().Hosts(RegistryKind), lacksKind) {
		ids := node.Internal(hooks.Key{}).SurveyStores(ctx)
		if hosts, known := ids[RegistryKind]; known && ids[id.Kind] != "" && !slices.Contains(strings.Fields(hosts), ids[id.Kind]) {
			return fmt.Errorf("pubsub: cannot subscribe %s, because the members that host topics lack the store of its kind; "+
				"register pubsub.Kind() only on members that have that store: %w", id, actor.ErrPermanent)
		}
	}
	return change()
}

// trackInMemory keeps the subscriber's record in the store of id's kind, if that is among kinds. No registry does if topics are volatile.
func trackInMemory(ctx context.Context, kinds []cluster.Kind, topic string, id cluster.Identity, on bool) error {
	for _, k := range kinds {
		if stored, ok := k.Props.Value(grains.StateKey{}).(Stored); ok && k.Name == id.Kind {
			return topicsOf(id).set(ctx, stored.Driver(), topic, on)
		}
	}
	return nil
}
