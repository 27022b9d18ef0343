package explore

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// A nodeHooks intercepts the messages of one node in a trial. It is also the value of the
// context key hooksKey in the node's virtual actors.
type nodeHooks struct {
	trial *trial
	node  *rig.Node
}

type hooksKey struct{}

// callHeader carries the number of a call to its handler. It lacks the library's prefix, which would keep
// the cluster from generating an idempotency key.
const callHeader = "testkit-call"

var errReplyLost = fmt.Errorf("%w: the reply was lost", actor.ErrUnknownOutcome)

// instrument returns a copy of c that reports n's fault points to r. The middleware runs inside
// that of package state, so it sees a reply only after the save.
func (r *trial) instrument(n *rig.Node, c *cluster.Config) *cluster.Config {
	h := &nodeHooks{r, n}
	return rig.WithProps(c.With(cluster.WithOutgoingFilters(h.call)),
		actor.WithValue(hooksKey{}, h), actor.WithReceiverMiddleware(h.receive), actor.WithSenderMiddleware(h.send),
		actor.Internal(hooks.Key{}).WithOuterSenderMiddleware(h.respond), actor.Internal(hooks.Key{}).WithReentry(h.reenter))
}

func (h *nodeHooks) killed() bool { return h.node.Killed.Load() }

// call is the outgoing filter.
func (h *nodeHooks) call(next cluster.CallFunc) cluster.CallFunc {
	r, n := h.trial, h.node
	return func(ctx context.Context, call *cluster.Call) (any, error) {
		from, _ := cluster.IdentityOf(ctx)
		r.delay(ctx, n, maxCallDelay, fmt.Sprint(from, call.ID, orderKey(call)))
		e := event{kind: eventCall, identity: call.ID, call: r.newCall(), text: messageText(call.Method, call.Message)}
		call.SetHeader(callHeader, strconv.Itoa(e.call))
		if call.OneWay {
			e.kind = eventSend
			r.note(n, e)
			if r.cross(ctx, n, beforeSend, call.ID, e.call) {
				return nil, nil //nolint:nilnil // a one-way call has no reply
			}
		} else {
			if !r.isClient(n) {
				r.cross(ctx, n, beforeCall, call.ID, e.call)
			}
			r.note(n, e)
		}
		defer r.depart(ctx, callRoute{n, from, call.ID})()
		h.exitIfKilled()
		reply, err := next(ctx, call)
		r.awaitResume(ctx, n)
		h.exitIfKilled()
		if err != nil || !call.OneWay {
			e.kind, e.text, e.failed = eventReturn, describeResult(reply, err), err != nil
			r.note(n, e)
		}
		return reply, err
	}
}

// orderKey returns the text that determines the delay of call. Changing it would change what a saved
// schedule means.
func orderKey(call *cluster.Call) string {
	if err, ok := call.Message.(error); ok {
		return "error: " + err.Error()
	}
	key := cmp.Or(call.Method, typeName(call.Message))
	if fields, err := stablejson.Marshal(call.Message); err == nil {
		key += " " + string(fields)
	}
	return key
}

// exitIfKilled ends the calling handler if its member has been killed. The handler would
// otherwise see its call fail and could react, which a dead process cannot.
func (h *nodeHooks) exitIfKilled() {
	if h.killed() && h.node.System().Internal(hooks.Key{}).Caller() != nil {
		runtime.Goexit()
	}
}

// receive is the receiver middleware.
func (h *nodeHooks) receive(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if isInternal(ctx.Message()) || grains.IsPrivate(ctx.Actor()) {
			next(ctx)
			return
		}
		id, _ := cluster.IdentityOf(ctx)
		switch ctx.Message().(type) {
		case *actor.Started:
			h.trial.recordLease(h.node)
			h.trial.note(h.node, event{kind: eventStart, identity: id})
		case *actor.Stopped:
			h.trial.note(h.node, event{kind: eventStop, identity: id})
		case *actor.Stopping, *actor.Restarting, *actor.Terminated:
		default:
			h.handle(ctx, id, next)
			return
		}
		h.run(ctx, func() { next(ctx) })
	}
}

// handle passes an application's message to its handler.
func (h *nodeHooks) handle(ctx actor.Context, id cluster.Identity, next actor.ReceiveFunc) {
	r, n, call := h.trial, h.node, h.callOf(ctx)
	if r.cross(ctx, n, beforeReceive, id, call); h.killed() {
		return
	}
	r.arrive(id)
	r.locked(func() { r.senders[ctx.Sender()] = call })
	e := event{kind: eventReceive, identity: id, call: call, text: messageText(ctx.Method(), ctx.Message()), work: durableID(ctx)}
	if key := ctx.Header(grains.Key); key != "" && ctx.Header(grains.Generated) == "" {
		e.work = "key " + key
	}
	r.note(n, e)
	h.run(ctx, func() { next(ctx) })
	if _, reminder := ctx.Message().(*state.Reminder); reminder || ctx.Sender() == nil {
		r.cross(ctx, n, afterHandler, id, call)
	}
}

// reenter wraps a continuation.
func (h *nodeHooks) reenter(ctx actor.Context, then grains.Continuation) grains.Continuation {
	return func(value any, err error) { h.run(ctx, func() { then(value, err) }) }
}

// run calls a handler or continuation, and records its panic.
func (h *nodeHooks) run(ctx actor.Context, handler func()) {
	worker := currentGoroutineID()
	h.trial.locked(func() { h.trial.workers[worker] = h })
	defer func() {
		if v := recover(); v != nil {
			id, _ := cluster.IdentityOf(ctx)
			site := panicSite()
			h.trial.note(h.node, event{kind: eventPanic, identity: id, call: h.callOf(ctx), failed: true,
				text: fmt.Sprintf("%s panicked: %v, at %s:%d", handlerName(ctx), v, site.File, site.Line)})
			panic(v) //nolint:forbidigo // continues the handler's panic
		}
	}()
	handler()
}

func handlerName(ctx actor.Context) string {
	return "the handler of " + cmp.Or(ctx.Method(), typeName(ctx.Message()))
}

// durableID returns the ID of the posted message, scheduled call or reminder that ctx belongs to, or "".
func durableID(ctx actor.Context) string {
	if m, ok := ctx.Message().(*state.Reminder); ok {
		return m.ID
	}
	return ctx.Header(grains.MessageID)
}

// callOf returns the number of the call that ctx belongs to, or zero.
func (h *nodeHooks) callOf(ctx actor.Context) int {
	if call, err := strconv.Atoi(ctx.Header(callHeader)); err == nil {
		return call
	}
	return h.trial.callOf(durableID(ctx))
}

// respond is the outermost sender middleware. It records the errors that no caller receives.
func (h *nodeHooks) respond(next actor.SendFunc) actor.SendFunc {
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		if err, ok := e.Message.(error); ok && to == from.Sender() && (to == nil || durableID(from) != "") {
			id, _ := cluster.IdentityOf(from)
			h.trial.note(h.node, event{kind: eventFail, identity: id, call: h.callOf(from), failed: true,
				text: fmt.Sprintf("%s failed: %v", handlerName(from), err)})
		}
		next(from, to, e)
	}
}

// send is the sender middleware. A lost reply is reported to the caller immediately, as when
// a connection breaks, which leaves the caller time to retry.
func (h *nodeHooks) send(next actor.SendFunc) actor.SendFunc {
	r, n := h.trial, h.node
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		if !actor.Internal(hooks.Key{}).IsFuture(to) || isInternal(e.Message) {
			next(from, to, e)
			return
		}
		id, _ := cluster.IdentityOf(from)
		call := h.callOf(from)
		if to != from.Sender() { // it answers an earlier request
			r.locked(func() { call = cmp.Or(r.senders[to], call) })
		}
		if r.cross(from, n, beforeReply, id, call) {
			next(from, to, actor.Envelope{Message: &actor.RejectedError{Reason: errReplyLost}})
			return
		}
		if !h.killed() {
			_, failed := e.Message.(error)
			if !failed || to != from.Sender() || durableID(from) == "" { // otherwise respond has recorded it
				r.note(n, event{kind: eventReply, identity: id, call: call, failed: failed, text: messageText("", e.Message)})
			}
			next(from, to, e)
			time.AfterFunc(time.Nanosecond, func() { r.reach(n, afterReply, id, call) }) // the reply may be held until the handler returns
		}
	}
}

// isInternal reports whether message is one of the library's own, whose number varies between
// runs.
func isInternal(message any) bool {
	t := reflect.TypeOf(message)
	if t != nil && t.Kind() == reflect.Pointer && strings.HasPrefix(t.Elem().PkgPath(), rig.Library+"internal/gen/") {
		return true
	}
	return grains.IsPrivate(message)
}
