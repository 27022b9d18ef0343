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
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// MaxNotice is how long an erasure waits for a member that it doesn't depend on.
const MaxNotice = time.Second

// Erase calls commit, which stores the erasure c, and then ends the subscriptions of c.ID, except those to the topics in keep. If
// commit fails, they remain. If node is nil, Erase ends only those in store, and a registry finds out when it next reads that.
//
// A store can't do both in one transaction. Erase therefore first notes c.Writer in each subscription, so that [Resume] can end
// them if it is interrupted after commit. Publications can still arrive afterward. The subscriber drops them, with [HasEnded].
func Erase(ctx context.Context, node *cluster.Cluster, store driver.Store, c *driver.Change, keep []string, commit func() error) error {
	topics, err := topicsOf(c.ID).names(ctx, store)
	if err == nil {
		elsewhere, _ := askForTopics(ctx, node, otherHosts(node, c.ID.Kind), c.ID)
		topics = slices.Sorted(slices.Values(append(topics, elsewhere...)))
		topics = slices.DeleteFunc(slices.Compact(topics), func(topic string) bool { return slices.Contains(keep, topic) })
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
	others := otherHosts(node, id.Kind)

	// A registry that has the store only needs to hear of the change, so the erasures of many subscribers share their commits.
	notice := &clusterpb.Subscriptions{Control: &clusterpb.Subscriptions_Change{
		Change: &clusterpb.IdentityChange{Removed: asSubscribers(id), Stored: len(others) == 0}}}
	tell := func(topic string, timeout time.Duration) error {
		_, err := node.RequestFuture(cluster.Identity{Kind: RegistryKind, Identity: topic}, notice, timeout).Wait(ctx)
		return err
	}
	return forEach(topics, func(topic string) error {
		hasRegistry := node != nil && len(node.View().Hosts(RegistryKind)) > 0
		if hasRegistry && len(others) > 0 { // it may not read store, which has to lead the next attempt to it
			if err := tell(topic, 0); err != nil {
				return err
			}
		}
		err := remove(ctx, store, topic, id)
		if err == nil && hasRegistry && len(others) == 0 {
			_ = tell(topic, MaxNotice) // a registry that can't be reached finds out when it next reads the store
		}
		return err
	})
}

// Track calls change, which subscribes or unsubscribes id. If the registry may lack the store of id's kind and node has it, Track
// keeps the subscriber's record there, so that an erasure finds the subscription without asking another member.
func Track(ctx context.Context, node *cluster.Cluster, topic string, id cluster.Identity, on bool, change func() error) error {
	if len(otherHosts(node, id.Kind)) == 0 {
		return change()
	}
	store := StoresOf(node.Internal(bridge.Key{}).Kinds()).byKind[id.Kind]
	if store == nil {
		return change()
	}

	if on {
		if err := topicsOf(id).set(ctx, store, topic, true); err != nil {
			return err
		}
		return change()
	}
	if err := change(); err != nil {
		return err
	}
	// A registry that has the store has deleted the record, and may have written it again since.
	if status, err := StatusIn(ctx, store, MarkOf(topic), id); status != unknown || err != nil {
		return err
	}
	return topicsOf(id).set(ctx, store, topic, false)
}

// otherHosts returns the members that may keep the subscriptions of kind elsewhere than in that kind's store, which usually are none.
func otherHosts(node *cluster.Cluster, kind string) (hosts []cluster.Member) {
	if node == nil {
		return nil
	}
	volatile := areVolatile(node.Internal(bridge.Key{}).Kinds())
	for _, m := range node.View().Members {
		if m.Hosts(RegistryKind) && (volatile || !m.Hosts(kind)) {
			hosts = append(hosts, m)
		}
	}
	return hosts
}

// askForTopics returns the topics to which id subscribes according to hosts, and reports whether all of those have answered in time.
func askForTopics(ctx context.Context, node *cluster.Cluster, hosts []cluster.Member, id cluster.Identity) (topics []string, all bool) {
	var answers []*actor.Future
	question := &clusterpb.IdentityChange{Removed: asSubscribers(id)}
	for _, m := range hosts {
		answers = append(answers, node.System().RequestFuture(actor.NewPID(m.Address, ClerkName), question, MaxNotice))
	}

	all = true
	for _, answer := range answers {
		reply, err := answer.Wait(ctx)
		all = all && err == nil
		found, _ := reply.(*clusterpb.Subscriptions)
		for _, topic := range found.GetSubscribers() {
			topics = append(topics, string(topic.GetId()))
		}
	}
	return topics, all
}

func asSubscribers(id cluster.Identity) []*clusterpb.Subscriber {
	return []*clusterpb.Subscriber{{Kind: id.Kind, Id: []byte(id.Identity)}}
}
