package assembled

import (
	state "github.com/protocluster/workshop/chapters/chapter4/10_state"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Kind returns a copy of k whose actors handle requests only under a lease that the Failover exercise
// accepts, and are evicted by the Eviction exercise according to Config.Eviction. Any node that uses
// l as its lookup may host the result.
func (l *Lookup) Kind(k cluster.Kind) cluster.Kind {
	if k.Props != nil {
		k.Props = k.Props.With(actor.WithReceiverMiddleware(l.guard, l.watch))
	}
	return k
}

// guard is middleware that rejects a request unless the node's lease is valid. The caller
// then retries. A one-way message passes, because it has no caller to retry it.
func (l *Lookup) guard(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if node, known := l.nodes.Load(ctx.Self().Address); known && isRequest(ctx) {
			if err := node.(*locator).checkLease(); err != nil {
				ctx.Respond(err)
				return
			}
		}
		next(ctx)
	}
}

// isRequest reports whether a caller is waiting for a reply to the current message.
func isRequest(ctx actor.Context) bool {
	switch ctx.Message().(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped:
		return false
	}
	return ctx.Sender() != nil
}

// watch is middleware that reports an actor's messages to its node's Passivator, which
// decides when to evict it.
//
// The Passivator's buffer goes unused. Middleware sees a message only as it leaves the
// mailbox, ahead of any poison pill, so the actor can still handle it. The library keeps
// the later messages for the next activation.
func (l *Lookup) watch(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		id, virtual := cluster.IdentityOf(ctx)
		node, known := l.nodes.Load(ctx.Self().Address)
		if !virtual || !known {
			next(ctx)
			return
		}
		idle := node.(*locator).idle
		switch ctx.Message().(type) {
		case *actor.Started:
			_ = idle.Started(id) // fails harmlessly after a restart
		case *actor.Stopped:
			defer idle.Ended(id)
		}
		if held := idle.Deliver(id, ctx.Message()); !held { // Eviction expects Handled only for a message that it let pass
			defer idle.Handled(id, ctx.Message())
		}
		next(ctx)
	}
}

// Account returns the kind for the accounts of the State exercise, which persist their state
// in store. It requires remote.WithTypes(&state.Deposit{}, &state.Balance{}).
func Account(store state.Store) cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromProducer(func() actor.Actor { return &account{store: store} }))
}

// account creates its state.Account on the first message, when the identity is known.
type account struct {
	store state.Store
	inner *state.Account
}

// Receive implements [actor.Actor].
func (a *account) Receive(ctx actor.Context) {
	if a.inner == nil {
		id, _ := cluster.IdentityOf(ctx)
		a.inner = state.NewAccount(id, a.store)
	}
	a.inner.Receive(ctx)
}
