package state

import (
	"errors"
	"fmt"
	"reflect"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Keep has the virtual actors of a kind keep a T in the store, which Of returns. It is
// there before the handler gets *actor.Started, and what a message changes of it is saved
// when the handler has returned, before the reply leaves, be that an error or not. So is what
// is changed after ReenterAfter and actor.Reenter. If that fails, no reply leaves, who asked
// gets an error that says whether the change was made, and the activation ends without
// *actor.Stopping: the next one goes on from what is stored.
//
// The store is the caller's, who closes it after the nodes have left.
func Keep[T any](store Store, t Type[T]) cluster.KindOption {
	f, err := t.codec()
	return kindOption(&keeper{store: store, codec: f, manual: t.Manual}, err)
}

// kindOption gives a kind what keeps its state, or a fault that Join reports.
func kindOption(k *keeper, fault error) cluster.KindOption {
	if fault == nil && isNil(k.store) {
		fault = errors.New("there is no store; open one, such as sqlite.Open(ctx, \"shop.db\")")
	}
	return func(kind *cluster.Kind) {
		switch {
		case fault != nil:
			kind.Refuse(fmt.Errorf("state: kind %q: %w", kind.Name, fault))
			return
		case kind.Props == nil:
			return // Join says so
		}
		own := &keeper{store: k.store, codec: k.codec, manual: k.manual, journal: k.journal, grains: make(map[place]*activation)}
		kind.Props = kind.Props.With(actor.WithValue(keeperKey{}, own),
			actor.WithReceiverMiddleware(own.receive), actor.WithReentry(own.reenter), actor.WithSenderMiddleware(own.send))
	}
}

func isNil(store Store) bool {
	v := reflect.ValueOf(store)
	return !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil()
}

// keeper keeps the state of one kind's activations in this process.
type keeper struct {
	store   Store
	codec   *codec
	manual  bool
	journal *journal // nil: it keeps no events
	warned  rateLimiter

	mu     sync.RWMutex
	grains map[place]*activation
}

type keeperKey struct{}

// place is where an activation lives: one at a time.
type place struct {
	node *cluster.Cluster
	id   cluster.Identity
}

func (k *keeper) at(p place) *activation {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.grains[p]
}

func (k *keeper) enter(g *activation) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.grains[g.place] = g
}

func (k *keeper) leave(g *activation) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.grains[g.place] == g {
		delete(k.grains, g.place)
	}
}

// receive is the middleware of an actor, called anew for each of its instances.
func (k *keeper) receive(next actor.ReceiveFunc) actor.ReceiveFunc {
	g := &activation{keeper: k}
	return func(ctx actor.Context) { g.receive(ctx, next) }
}

// reenter has what goes on after a Future handled as the message is that it goes on for.
func (k *keeper) reenter(ctx actor.Context, then actor.Continuation) actor.Continuation {
	g := of(ctx)
	if g == nil {
		return then
	}
	request := g.currentRequest()
	return func(value any, err error) {
		g.request = request
		g.handle(ctx, func(actor.Context) { then(value, err) })
	}
}

// send holds replies back until the state that they tell of is saved.
func (k *keeper) send(next actor.SendFunc) actor.SendFunc {
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		caller := from.Sender()
		if g := of(from); g != nil && caller != nil && (caller.Equal(to) || caller.Equal(e.Sender)) {
			_, fails := e.Message.(error)
			g.reply(from, heldReply{caller, !fails && caller.Equal(to), func() { next(from, to, e) }})
			return
		}
		next(from, to, e)
	}
}
