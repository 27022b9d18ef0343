package cluster

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// This file finds the PID of an activation without sending it a message. It retries like any other call, with a delivery (delivery.go).

// Locate returns the PID of id's activation, first activating it on its owner if
// necessary. If that is another node, each call takes a round trip. The PID is valid only
// until the activation stops or moves. Prefer [Send] and [Request], which detect a stale PID.
func (c *Cluster) Locate(ctx context.Context, id Identity) (*actor.PID, error) {
	return c.locate(ctx, id, true)
}

// locateCached is like Locate, but may return the cached PID of an activation that has stopped on another node.
// A message to that PID still reaches the identity.
func (c *Cluster) locateCached(ctx context.Context, id Identity) (*actor.PID, error) {
	return c.locate(ctx, id, false)
}

// locate implements Locate if refresh is true, and otherwise locateCached.
func (c *Cluster) locate(ctx context.Context, id Identity, refresh bool) (found *actor.PID, err error) {
	n, err := enter(c)
	if err != nil {
		return nil, err
	}
	defer n.calls.Leave()

	d := newDelivery(ctx, n, &Call{ID: id}, time.Now())
	d.refresh = refresh
	if refresh { // a message to the PID must not overtake the one-way messages that this node has sent to the identity
		if err := d.awaitSends(ctx); err != nil {
			return nil, err
		}
	}

	err = d.find(ctx, func(pid *actor.PID) { found = pid })
	if err != nil {
		activation.NoteFailure(ctx, id.Kind)
	}
	return found, err
}

// locate finds the activation of id, with retries, and calls found with its PID. The table of activations calls it for the messages that
// it has buffered. Unlike Cluster.Locate, it doesn't count as one of the application's calls in progress.
func (n *node) locate(ctx context.Context, id activation.Identity, found func(pid *actor.PID)) error {
	return newDelivery(ctx, n, &Call{ID: Identity(id)}, time.Now()).find(ctx, found)
}

// find calls found with the PID of the activation, and delivers nothing.
func (d *delivery) find(ctx context.Context, found func(pid *actor.PID)) error {
	_, err := d.deliver(ctx, func(pid *actor.PID) (any, error) {
		found(pid)
		return nil, nil
	})
	return err
}

// uncache removes the PID of id from the cache.
func (n *node) uncache(id inspect.Identity) {
	if pid := n.directory.Cached(activation.Identity(id)); pid != nil {
		n.directory.Forget(activation.Identity(id), pid)
	}
}
