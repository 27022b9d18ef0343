package cluster

import (
	"context"
	"errors"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A CallFunc performs or handles a call and returns its reply.
type CallFunc func(ctx context.Context, call *Call) (reply any, err error)

// A Filter is middleware for calls. It returns a [CallFunc] that may inspect or change
// the call, pass it on to next or reject it, and change the result. The Filter itself is
// called once per node. The CallFunc is called for every call and must be safe for
// concurrent use.
//
// Filters never see the library's own control messages. A message published to a topic
// appears as a call to that topic, and again as a call to each subscribed virtual actor.
// Filters can reject a published message, but cannot replace it. If the topic's member does
// not know the message's type, its filters see an opaque value as the Call's Message.
type Filter = func(next CallFunc) CallFunc

// WithOutgoingFilters adds filters that wrap each Request, Send and Do on this node. A
// filter runs once per call, around all of its attempts, and may modify the [Call] before
// calling next. Calling next again makes a new call, which shares only an idempotency key that the
// caller has chosen. The first filter is the outermost.
func WithOutgoingFilters(filters ...Filter) Option {
	return func(c *Config) { c.Outgoing = append(slices.Clip(c.Outgoing), filters...) }
}

// WithIncomingFilters adds filters that wrap the handlers of this node's virtual actors,
// for all messages except lifecycle messages. The first filter is the outermost.
//
// Calling next runs the handler and returns the reply that it sent before returning, or
// nil if it sent none. Calling next again runs the handler again. A panic in the handler
// propagates through the filters. An error returned by a filter becomes the reply,
// whether or not the filter called next. A filter must not return before next does.
//
// In a kind that saves its state automatically, the changes of a run that fails are discarded before next
// returns, whatever the filter then does. So are those of a run that the filter repeats with an equal Message.
//
// The context passed to next must be derived from the filter's own. The handler sees its
// values, but not its deadline or cancellation. Of the changes made to the [Call], only a
// new Message reaches the handler.
//
// A kind that uses state.Keep saves its state after the filters have returned, and sends
// the reply after that. Filters therefore do not see a failed save. If the kind uses
// state.Deduplicate, they also run for a request that repeats a caller's idempotency key,
// and can reject it. In that case next returns nil, and the caller gets the original reply.
// If a filter rejects one of the cluster's own retries, the outcome is still unknown, so the
// cluster keeps retrying until the deadline.
//
// A filter runs after the actor has been activated. It doesn't see a continuation's reply, or an
// error that follows a stream's delivered messages. A topic's filters see the publication of a
// grain with state as a one-way call, so their errors don't reach pubsub.Publish.
func WithIncomingFilters(filters ...Filter) Option {
	return func(c *Config) { c.Incoming = append(slices.Clip(c.Incoming), filters...) }
}

// filtered returns last wrapped in filters, or nil if there are no filters.
func filtered(filters []Filter, last CallFunc) CallFunc {
	if len(filters) == 0 {
		return nil
	}
	for _, f := range slices.Backward(filters) {
		if f != nil { // Join reports nil filters
			last = f(last)
		}
	}
	return last
}

// filterOutgoing passes call through the outgoing filters, the last of which delivers it.
func (n *node) filterOutgoing(ctx context.Context, call *Call) (any, error) {
	call.copyPassedHeaders(ctx)
	if err := n.unwrap(call); err != nil {
		return nil, err
	}
	return n.outgoing(grains.WithInFilter(ctx, true), call)
}

// filterIncoming returns the options that wrap an actor's handler in the incoming filters.
func (n *node) filterIncoming() []actor.PropsOption {
	through := filtered(n.config.Incoming, func(ctx context.Context, call *Call) (any, error) {
		return activation.Handle(ctx, call.outbound())
	})
	if through == nil {
		return nil
	}
	wrap := func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			if skipsIncoming(ctx) {
				next(ctx)
			} else if call, err := n.incomingCall(ctx); err != nil {
				ctx.Respond(err)
			} else {
				activation.Intercept(ctx, next, func(ctx context.Context) (any, error) { return through(ctx, call) })
			}
		}
	}
	return []actor.PropsOption{actor.Internal(hooks.Key{}).WithOuterSenderMiddleware(activation.KeepReplies),
		actor.WithReceiverMiddleware(wrap),
		actor.WithValue(grains.Filters{}, wrap)}
}

// incomingCall describes the message of ctx to the incoming filters.
func (n *node) incomingCall(ctx actor.Context) (call *Call, err error) {
	e := ctx.Envelope()
	id, _ := IdentityOf(ctx)
	call = &Call{ID: id, Message: e.Message, OneWay: e.Sender == nil}
	if e.Meta != nil {
		call.header, call.Method = &e.Meta.Header, e.Meta.Method
	}
	if grains.IsPrivate(ctx.Actor()) {
		err = n.unwrap(call)
	}
	return call, err
}

// The rest of this file decides what call filters see of the library's own traffic. Control
// messages are hidden. A publication carries an application message, so filters
// see that message in its place.

// skipsOutgoing reports whether message is hidden from outgoing filters.
func skipsOutgoing(message any) bool {
	switch message.(type) {
	case *clusterpb.Subscriptions, *statepb.Look, *statepb.Reminder:
		return true
	}
	return grains.IsPrivate(message)
}

// isTick reports whether message is periodic work of the library, which the request
// counts leave out.
func isTick(message any) bool {
	switch message.(type) {
	case *statepb.Look, *statepb.Reminder:
		return true
	}
	return false
}

// skipsIncoming reports whether the message of ctx is hidden from incoming
// filters. It never trusts the type of a message that can arrive over the network,
// because any peer could send such a message to an application's actor.
func skipsIncoming(ctx actor.Context) bool {
	if _, ok := ctx.Message().(*clusterpb.Publication); ok {
		return false
	}
	return activation.IsLifecycle(ctx.Message()) || grains.IsPrivate(ctx.Message()) || grains.IsPrivate(ctx.Actor())
}

// unwrap prepares call for the filters. If its message carries an encoded
// application message, unwrap moves the carrier aside and decodes the payload
// into call.Message. If this node does not know the payload's type, call.Message
// becomes a *wire.Raw, so that the node can still pass the payload on.
func (n *node) unwrap(call *Call) error {
	var raw wire.Raw
	switch m := call.Message.(type) {
	case *clusterpb.Publication:
		raw = wire.Raw{Type: m.GetType(), Payload: m.GetPayload()}
	case *wire.Raw:
		raw = *m
	default:
		return nil
	}
	message, err := n.remote.Types().Decode(raw.Type, raw.Payload)
	if errors.Is(err, wire.ErrUnknownType) {
		message, err = new(raw), nil
	}
	call.carrier, call.Message = call.Message, message
	return err
}

// outbound returns the message to deliver once the filters have run.
func (c *Call) outbound() any {
	if c.carrier != nil {
		return c.carrier
	}
	return c.Message
}
