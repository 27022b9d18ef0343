package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/directory"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file has what a request adds to its delivery: its idempotency key, and its order behind one-way messages.

var errIgnoresKey = fmt.Errorf("cluster: the new host does not deduplicate requests to this kind: %w", actor.ErrNotDelivered)

// ask delivers the message and waits for the reply.
func (d *delivery) ask(ctx context.Context) (any, error) {
	if !isTick(d.call.Message) {
		if err := d.awaitSends(ctx); err != nil {
			return nil, err
		}
	}
	if d.failed.Tries == 0 {
		end, _, _ := timers.EffectiveDeadline(ctx, d.until)
		d.mayGoDirect = end.Sub(d.failed.began) >= directory.MinDirectTimeout
	}
	d.key.Own, d.key.Unneeded = d.call.Header(grains.Key) != "", d.call.Idempotent || skipsOutgoing(d.call.Message)
	message, meta := d.call.outbound(), &actor.Meta{Header: d.call.headers(), Method: d.call.Method}
	return d.deliver(ctx, func(pid *actor.PID) (any, error) {
		keyed := d.node.directory.WithKey(&d.key, d.id.Kind, pid, meta, d.failed.unknown)
		if !d.key.Honored && d.failed.unknown && !d.call.Idempotent { // the request could be executed twice
			return nil, errIgnoresKey
		}
		if d.call.reliesOnKey() && d.node.directory.WouldIgnoreKey(d.id.Kind, pid) {
			return nil, fmt.Errorf("%w; omit the key, or add state.Durable to kind %q (%w)",
				grains.ErrKeyIgnored, d.id.Kind, actor.ErrPermanent)
		}
		return d.node.system.Internal(hooks.Key{}).AskWith(ctx, d.until, pid, message, keyed)
	})
}

// awaitSends waits until the grain's host has this node's earlier one-way messages, so that the call can't overtake them.
func (d *delivery) awaitSends(ctx context.Context) error {
	err := d.releaseSends(ctx)
	if err == nil {
		err = d.node.sends.Await(ctx, d.until, d.id.internal())
	}
	if err != nil {
		d.failed.recordAttempt(d.node.cluster.View(), nil, err)
		return d.failed.final()
	}
	return nil
}

// trackNested makes the call one of those of a keyed request. Call the result with the call's error, and the last value of d.key.Honored.
func (d *delivery) trackNested(calls grains.Calls) (ended func(err error, keyHonored bool)) {
	id, call := d.id, d.call // the functions don't refer to d, which can therefore stay on the stack
	keyedEnded := func(error) {}
	if call.Header(grains.Key) != "" {
		keyedEnded = calls.Keyed()
	}
	d.key.Derive = func() (key string, expires time.Time) {
		key, expires, keyedEnded = calls.Derive(grains.NestedCall{Kind: id.Kind, Identity: id.Identity,
			Principal: call.Header(grains.PrincipalHeader), Method: call.Method, Message: call.Message})
		return key, expires
	}
	return func(err error, keyHonored bool) {
		keyedEnded(err)
		calls.Ended(err, !call.OneWay && (call.Idempotent || keyHonored))
	}
}
