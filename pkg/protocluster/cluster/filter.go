package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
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
// Filters can reject a published message, but cannot replace it.
type Filter = func(next CallFunc) CallFunc

// WithOutgoingFilters adds filters that wrap each Request, Send and Do on this node. A
// filter runs once per call, around all of its attempts, and may modify the [Call] before
// calling next. The first filter is the outermost.
func WithOutgoingFilters(filters ...Filter) Option {
	return func(c *Config) { c.Outgoing = append(slices.Clip(c.Outgoing), filters...) }
}

// WithIncomingFilters adds filters that wrap the handlers of this node's virtual actors,
// for all messages except lifecycle messages. The first filter is the outermost.
//
// Calling next runs the handler and returns the reply that it sent before returning, or
// nil if it sent none. Calling next again runs the handler again. A panic in the handler
// propagates through the filters. An error returned by a filter becomes the reply,
// whether or not the filter called next.
//
// The context passed to next must be derived from the filter's own. The handler sees its
// values, but not its deadline or cancellation. Of the changes made to the [Call], only a
// new Message reaches the handler.
//
// A kind that uses state.Keep saves its state after the filters have returned, and sends
// the reply after that. Filters therefore do not see a failed save. If the kind uses
// state.Deduplicate, they also run for a request that repeats a caller's idempotency key,
// and can reject it. In that case next returns nil, and the caller gets the original reply.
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

// handling is the state of one message as it passes through the incoming filters.
type handling struct {
	ctx  actor.Context
	next actor.ReceiveFunc

	mu      sync.Mutex
	reached bool  // the filters have called the handler
	replies []any // buffered replies from the handler
	over    bool  // replies are no longer buffered
}

type handlingKey struct{}

// filterIncoming returns the options that wrap an actor's handler in filters.
func filterIncoming(filters []Filter) []actor.PropsOption {
	through := filtered(filters, handle)
	if through == nil {
		return nil
	}
	wrap := func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			if skipsIncoming(ctx) {
				next(ctx)
				return
			}
			(&handling{ctx: ctx, next: next}).run(through)
		}
	}
	return []actor.PropsOption{actor.WithOuterSenderMiddleware(keepReplies), actor.WithReceiverMiddleware(wrap),
		actor.WithValue(grains.Filters{}, wrap)}
}

// isLifecycle reports whether message is a lifecycle message.
func isLifecycle(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Stopping, *actor.Stopped, *actor.Restarting, *actor.Terminated, *actor.ReceiveTimeout:
		return true
	}
	return false
}

func (h *handling) run(through CallFunc) {
	returned := false
	defer func() {
		if !returned { // replies sent before a panic still count
			h.release()
		}
	}()
	e := h.ctx.Envelope()
	id, _ := IdentityOf(h.ctx)
	call := &Call{ID: id, Message: e.Message, OneWay: e.Sender == nil}
	if e.Meta != nil {
		call.header, call.Method = &e.Meta.Header, e.Meta.Method
	}
	if grains.IsPrivate(h.ctx.Actor()) {
		if err := activationOf(h.ctx).node.unwrap(call); err != nil {
			h.ctx.Respond(err)
			return
		}
	}
	reply, err := through(context.WithValue(h.ctx, handlingKey{}, h), call)
	returned = true
	h.mu.Lock()
	answered, rejected := len(h.replies) > 0, err != nil && !h.reached
	if answered {
		h.replies = h.replies[1:]
	}
	h.mu.Unlock()
	if rejected {
		if store, ok := h.ctx.Value(grains.StateKey{}).(grains.ReplyStore); ok {
			store.SkipReply(h.ctx)
		}
	}
	if err != nil {
		h.ctx.Respond(err)
	} else if reply != nil || answered {
		h.ctx.Respond(reply)
	}
	h.release()
}

// release sends the buffered replies and stops buffering.
func (h *handling) release() {
	h.mu.Lock()
	replies := h.replies
	h.replies, h.over = nil, true
	h.mu.Unlock()
	for _, reply := range replies {
		h.ctx.Respond(reply)
	}
}

// keep buffers a reply. It returns false if the filters have already returned.
func (h *handling) keep(reply any) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.over {
		h.replies = append(h.replies, reply)
	}
	return !h.over
}

// keepReplies is sender middleware that captures the handler's replies for the filters.
func keepReplies(next actor.SendFunc) actor.SendFunc {
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		if to != nil && to == from.Sender() {
			if h, ok := from.Value(handlingKey{}).(*handling); ok && h.keep(e.Message) {
				return
			}
		}
		next(from, to, e)
	}
}

var errForeignContext = errors.New("cluster: an incoming filter called next with an unrelated context; pass the " +
	"filter's own context or one derived from it")

// handle is the innermost CallFunc of the incoming filters. It runs the handler.
func handle(ctx context.Context, call *Call) (reply any, err error) {
	h, ok := ctx.Value(handlingKey{}).(*handling)
	if !ok {
		return nil, errForeignContext
	}
	h.mu.Lock()
	h.reached, h.replies = true, nil // discard replies from an earlier call to next
	h.mu.Unlock()
	h.next(h.ctx.WithValues(ctx).WithMessage(call.outbound()))
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.replies) == 0 {
		return nil, nil
	}
	if err, failed := h.replies[0].(error); failed {
		return nil, err
	}
	return h.replies[0], nil
}
