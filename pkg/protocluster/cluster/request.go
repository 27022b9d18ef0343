package cluster

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/timers"
)

// Request sends message to the virtual actor id and returns its reply, which must be of
// type R. It waits until ctx is done. If ctx has no deadline, the request times out after
// [Config.RequestTimeout].
//
// Until then, Request retries any transient failure that is known not to have executed
// the message, following the identity if it has moved. It also retries while no member
// hosts the kind yet.
//
// If no reply arrives, the error is a [*RequestError]. It matches
// [actor.ErrUnknownOutcome] if the message may have been executed; such a request is
// retried only if it is marked [Idempotent] or its kind deduplicates requests (see
// [WithIdempotencyKey]). It matches [actor.ErrOverloaded] if the actor has too long a
// backlog. An error from the virtual actor itself is returned as an [*actor.ReplyError].
//
// If the actor is on this node, it receives message itself rather than a copy, so the
// caller must not modify message after calling Request.
func Request[R any](ctx context.Context, c *Cluster, id Identity, message any, opts ...CallOption) (R, error) {
	reply, err := c.Request(ctx, id, message, opts...)
	r, ok := reply.(R)
	if err == nil && !ok {
		err = wrongReply(id, message, reply, reflect.TypeFor[R]())
	}
	return r, err
}

// wrongReply returns the error for a reply of an unexpected type. It is a separate
// function so that formatting the error adds nothing to Request's stack frame.
func wrongReply(id Identity, message, reply any, want reflect.Type) error {
	return fmt.Errorf("cluster: %s replied to %T with %T, want %v", id.text(), message, reply, want)
}

// Request is like the package-level [Request], but accepts a reply of any type.
func (c *Cluster) Request(ctx context.Context, id Identity, message any, opts ...CallOption) (any, error) {
	if len(opts) > 0 {
		return c.Do(ctx, newCall(ctx, id, message, opts))
	}
	return c.Do(ctx, &Call{ID: id, Message: message}) // stays on the stack
}

// deadline returns the default deadline for a call that started at began, or the zero time
// if ctx has a deadline of its own.
func (n *node) deadline(ctx context.Context, began time.Time) time.Time {
	return timers.Unless(ctx, began.Add(n.config.requestTimeout()))
}

// Send sends message to the virtual actor id without waiting for a reply. It returns nil
// once the message has been handed to the actor or to the connection to the actor's node.
// Up to that point, Send retries in the same way as [Request]. A message that is lost
// after that point is not resent.
func (c *Cluster) Send(ctx context.Context, id Identity, message any) error {
	_, err := c.Do(ctx, &Call{ID: id, Message: message, OneWay: true})
	return err
}

// Locate returns the PID of id's activation, first activating it on its owner if
// necessary. The PID is valid only until the activation stops or moves. Prefer
// [Cluster.Send] and [Request], which detect a stale PID.
func (c *Cluster) Locate(ctx context.Context, id Identity) (*actor.PID, error) {
	n, err := c.enter()
	if err != nil {
		return nil, err
	}
	defer n.calls.Leave()
	pid, err := n.call(ctx, id, func(pid *actor.PID) (any, error) { return pid, nil })
	found, _ := pid.(*actor.PID)
	return found, err
}

// call locates id and calls deliver with its PID.
func (n *node) call(ctx context.Context, id Identity, deliver func(pid *actor.PID) (any, error)) (any, error) {
	return newDelivery(ctx, n, &Call{ID: id}, time.Now()).deliver(ctx, deliver)
}
