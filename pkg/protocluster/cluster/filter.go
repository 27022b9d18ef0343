package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// CallFunc makes a call and returns the reply, or the error; or it handles one. A filter
// gets the next, calls it or not, and may change what goes in and what comes out.
type CallFunc func(ctx context.Context, call *Call) (reply any, err error)

// Filter wraps a CallFunc. It is called once for each node, the CallFunc that it returns
// for each call, by many goroutines at once.
type Filter = func(next CallFunc) CallFunc

// WithOutgoingFilters wraps each Request, Send and Do of the node, with all tries of it;
// the first filter wraps all others. Until next is called, Call may be changed.
func WithOutgoingFilters(filters ...Filter) Option {
	return func(c *Config) { c.Outgoing = append(slices.Clip(c.Outgoing), filters...) }
}

// WithIncomingFilters wraps the handling of each message that a virtual actor of the node
// gets, but for those of its own life; the first filter wraps all others.
//
// Next returns what the handler has responded by its end, nil if nothing; called again, it has
// the message handled again. A kind with state.Keep saves once the filters have returned, and
// only then their reply leaves: that it could not save, they do not see. An error that a
// filter returns is the reply, also without a call of next; a panic of the handler goes
// through it. The handler's Context has the values of the ctx that next got, which must be made
// from the filter's own; it does not end with that. Of Call, next heeds Message alone.
func WithIncomingFilters(filters ...Filter) Option {
	return func(c *Config) { c.Incoming = append(slices.Clip(c.Incoming), filters...) }
}

// filtered is last within filters; nil if there are none.
func filtered(filters []Filter, last CallFunc) CallFunc {
	if len(filters) == 0 {
		return nil
	}
	for _, f := range slices.Backward(filters) {
		if f != nil { // Join says so
			last = f(last)
		}
	}
	return last
}

// handling is one message on its way through the incoming filters.
type handling struct {
	ctx  actor.Context
	next actor.ReceiveFunc

	mu      sync.Mutex
	replies []any // of the handler
	over    bool  // replies are not kept any more
}

type handlingKey struct{}

// filterIncoming is the middleware that has the filters wrap the handler.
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
	return []actor.PropsOption{actor.WithOuterSenderMiddleware(keepReplies), actor.WithReceiverMiddleware(wrap)}
}

// ofLife reports whether message is one of an actor's own life.
func ofLife(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Stopping, *actor.Stopped, *actor.Restarting, *actor.Terminated, *actor.ReceiveTimeout:
		return true
	}
	return false
}

func (h *handling) run(through CallFunc) {
	returned := false
	defer func() {
		if !returned { // what was said before a panic was said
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
	answered := len(h.replies) > 0
	if answered {
		h.replies = h.replies[1:]
	}
	h.mu.Unlock()
	if err != nil {
		h.ctx.Respond(err)
	} else if reply != nil || answered {
		h.ctx.Respond(reply)
	}
	h.release()
}

// release has replies leave at once from now on, after those that were kept.
func (h *handling) release() {
	h.mu.Lock()
	replies := h.replies
	h.replies, h.over = nil, true
	h.mu.Unlock()
	for _, reply := range replies {
		h.ctx.Respond(reply)
	}
}

// keep takes a reply, unless the filters have returned.
func (h *handling) keep(reply any) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.over {
		h.replies = append(h.replies, reply)
	}
	return !h.over
}

// keepReplies is the middleware that shows the filters what the handler responds.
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

var errForeignContext = errors.New("cluster: an incoming filter has called next with a context that was not made from its own;" +
	" pass on what it got")

// handle is what the incoming filters wrap.
func handle(ctx context.Context, call *Call) (reply any, err error) {
	h, ok := ctx.Value(handlingKey{}).(*handling)
	if !ok {
		return nil, errForeignContext
	}
	h.mu.Lock()
	h.replies = nil // of the call before, if a filter tries again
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
