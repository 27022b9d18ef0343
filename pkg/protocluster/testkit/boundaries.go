package testkit

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// A nodeHooks intercepts the messages of one node in a trial. It is also the value of the
// context key hooksKey in the node's virtual actors.
type nodeHooks struct {
	trial *trial
	node  *Node
}

type hooksKey struct{}

var (
	errKilled    = fmt.Errorf("%w: the member was killed", state.ErrRefused)
	errReplyLost = fmt.Errorf("%w: the reply was lost", actor.ErrUnknownOutcome)
	errSaveLost  = errors.New("the store's response was lost")
)

// instrument returns a copy of c that reports n's boundaries to r. The middleware runs inside
// that of package state, so it sees a reply only after the save.
func (r *trial) instrument(n *Node, c *cluster.Config) *cluster.Config {
	h := &nodeHooks{r, n}
	return withProps(c.With(cluster.WithOutgoingFilters(h.call)),
		actor.WithValue(hooksKey{}, h), actor.WithReceiverMiddleware(h.receive), actor.WithSenderMiddleware(h.send))
}

func (h *nodeHooks) killed() bool { return h.node.life.killed.Load() }

// call is the outgoing filter.
func (h *nodeHooks) call(next cluster.CallFunc) cluster.CallFunc {
	r, n := h.trial, h.node
	return func(ctx context.Context, call *cluster.Call) (any, error) {
		text := messageText(call.Method, call.Message)
		from, _ := cluster.IdentityOf(ctx)
		r.delay(ctx, n, maxCallDelay, fmt.Sprint(from, call.ID, text))
		if call.OneWay {
			r.note(n, eventSend, call.ID, text)
			if r.cross(ctx, n, beforeSend, call.ID) {
				return nil, nil //nolint:nilnil // a one-way call has no reply
			}
		} else {
			if !r.isClient(n) {
				r.cross(ctx, n, beforeCall, call.ID)
			}
			r.note(n, eventCall, call.ID, text)
		}
		defer r.depart(ctx, callRoute{n, from, call.ID})()
		h.exitIfKilled()
		reply, err := next(ctx, call)
		r.awaitResume(ctx, n)
		h.exitIfKilled()
		if err != nil {
			r.note(n, eventReturn, call.ID, messageText("", err))
		} else if !call.OneWay {
			r.note(n, eventReturn, call.ID, messageText("", reply))
		}
		return reply, err
	}
}

// exitIfKilled ends the calling handler if its member has been killed. The handler would
// otherwise see its call fail and could react, which a dead process cannot.
func (h *nodeHooks) exitIfKilled() {
	if h.killed() && h.node.System().Internal(bridge.Key{}).Caller() != nil {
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
			h.trial.note(h.node, eventStart, id, "")
		case *actor.Stopped:
			h.trial.note(h.node, eventStop, id, "")
		case *actor.Stopping, *actor.Restarting, *actor.Terminated:
		default:
			h.handle(ctx, id, next)
			return
		}
		next(ctx)
	}
}

// handle passes an application's message to its handler.
func (h *nodeHooks) handle(ctx actor.Context, id cluster.Identity, next actor.ReceiveFunc) {
	r, n := h.trial, h.node
	if r.cross(ctx, n, beforeReceive, id); h.killed() {
		return
	}
	r.arrive(id)
	r.note(n, eventReceive, id, messageText(ctx.Method(), ctx.Message()))
	returned := false
	defer func() {
		if !returned {
			r.note(n, eventPanic, id, "the handler panicked")
		}
	}()
	next(ctx)
	returned = true
	if _, reminder := ctx.Message().(*state.Reminder); reminder || ctx.Sender() == nil {
		r.cross(ctx, n, afterHandler, id)
	}
}

// send is the sender middleware. A lost reply is reported to the caller immediately, as when
// a connection breaks, which leaves the caller time to retry.
func (h *nodeHooks) send(next actor.SendFunc) actor.SendFunc {
	r, n := h.trial, h.node
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		if !to.IsFuture() || isInternal(e.Message) {
			next(from, to, e)
			return
		}
		id, _ := cluster.IdentityOf(from)
		if r.cross(from, n, beforeReply, id) {
			next(from, to, actor.Envelope{Message: &actor.RejectedError{Reason: errReplyLost}})
			return
		}
		if !h.killed() {
			r.note(n, eventReply, id, messageText("", e.Message))
			next(from, to, e)
			time.AfterFunc(time.Nanosecond, func() { r.reach(n, afterReply, id) }) // the reply may be held until the handler returns
		}
	}
}

// isInternal reports whether message is one of the library's own, whose number varies between
// runs.
func isInternal(message any) bool {
	t := reflect.TypeOf(message)
	if t != nil && t.Kind() == reflect.Pointer && strings.HasPrefix(t.Elem().PkgPath(), library+"internal/gen/") {
		return true
	}
	return grains.IsPrivate(message)
}

// A trialStore reports the loads and saves of virtual actors to a trial. It embeds the
// concrete store, so that it implements all of the same optional interfaces.
type trialStore struct {
	*memory.Store

	trial *trial
}

// Load implements [state.Store].
func (s *trialStore) Load(ctx context.Context, id cluster.Identity, token actor.Token) (state.Record, error) {
	h, ok := ctx.Value(hooksKey{}).(*nodeHooks)
	if !ok {
		return s.Store.Load(ctx, id, token)
	}
	if s.trial.cross(ctx, h.node, beforeLoad, id); h.killed() {
		return state.Record{}, errKilled
	}
	record, err := s.Store.Load(ctx, id, token)
	s.note(h, eventLoad, id, fmt.Sprintf("version %d %s", record.Version, record.State.JSON), err)
	return record, err
}

// Save implements [state.Store].
func (s *trialStore) Save(ctx context.Context, c *state.Change) error {
	return s.write(ctx, c, s.Store.Save)
}

// Erase implements [state.Eraser].
func (s *trialStore) Erase(ctx context.Context, c *state.Change) error {
	return s.write(ctx, c, s.Store.Erase)
}

func (s *trialStore) write(ctx context.Context, c *state.Change, apply func(context.Context, *state.Change) error) error {
	h, ok := ctx.Value(hooksKey{}).(*nodeHooks)
	if !ok {
		return apply(ctx, c)
	}
	if s.trial.cross(ctx, h.node, beforeSave, c.ID); h.killed() {
		return errKilled
	}
	err := apply(context.WithoutCancel(ctx), c) // the write of a paused member arrives late
	text := fmt.Sprintf("version %d %s", c.Version, c.State.JSON)
	for _, e := range c.Events {
		text += " event " + string(e.JSON) //nolint:modernize // a change has only a few events
	}
	for _, m := range c.Posted {
		text += fmt.Sprint(" post to ", m.To)
	}
	s.note(h, eventSave, c.ID, text, err)
	switch {
	case err != nil:
		return err
	case s.trial.cross(ctx, h.node, afterSave, c.ID):
		return errSaveLost
	case h.killed():
		return errKilled
	}
	return nil
}

func (s *trialStore) note(h *nodeHooks, kind eventKind, id cluster.Identity, text string, err error) {
	if err != nil {
		text = messageText("", err)
	}
	s.trial.note(h.node, kind, id, text)
}
