package pubsub

import (
	"context"
	"crypto/rand"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// This file serves a topic on a member of v0.16.0, which keeps a group of subscribers until it is replaced or expires.
// Each activation of a registry has groups of its own, so that a part of the list never replaces the whole.

// renew registers the identities with the topic as a node would, if it may be on a member of v0.16.0.
func (r *registry) renew() (replies []*actor.Future) {
	if !hasOldTopics(r.local.node) {
		r.old = nil
		return nil
	}
	if r.old == nil {
		r.old = newGroups(forOldTopics+rand.Text(), &r.versions)
		for to := range r.all {
			r.old.set(to, true)
		}
	}

	for _, g := range r.old.all {
		if len(g.all) > 0 {
			replies = append(replies, r.local.node.RequestFuture(topicID(r.topic), g.encode(), renewalInterval))
		}
	}
	return replies
}

// withdrawal returns a function that empties the registry's groups. Otherwise they would keep the identities that its
// successor unsubscribes.
func (r *registry) withdrawal() func(ctx context.Context) {
	var emptied []*clusterpb.Subscriptions
	if r.old != nil {
		for _, g := range r.old.all {
			emptied = append(emptied, &clusterpb.Subscriptions{Node: g.node, Version: r.versions.next()})
		}
	}

	return func(ctx context.Context) {
		var replies []*actor.Future
		for _, m := range emptied {
			replies = append(replies, r.local.node.RequestFuture(topicID(r.topic), m, renewalInterval))
		}
		awaitGroups(ctx, replies)
	}
}

// awaitGroups waits for the topic's replies. A failure needs no handling, because a group is renewed again, or else expires.
func awaitGroups(ctx context.Context, replies []*actor.Future) {
	for _, reply := range replies {
		_, _ = reply.Wait(ctx)
	}
}
