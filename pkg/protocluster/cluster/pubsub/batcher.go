package pubsub

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
)

// maxChanges is the most changes in one batch.
const maxChanges = 256

// A changeBatcher is the part of a subscription manager that passes the subscriptions of virtual actors to one topic's registry. It has one
// batch in flight at a time, which keeps the node's changes in order, and lets the registry save many at once. A change is sent
// only while its caller waits, because it could otherwise undo a later one from another node.
type changeBatcher struct {
	topic   string
	pending map[subscriber]*pendingChange
	sending bool
	// unstored has this node's subscriptions that no store has. The subscription manager renews them, in case the registry has crashed.
	unstored *groups
}

// A pendingChange is the latest change that this node wants for a subscriber.
type pendingChange struct {
	on      bool
	callers []*actor.PID
	done    []<-chan struct{} // for each caller that wants this outcome, closed once it no longer waits
}

func (pc *pendingChange) isAbandoned() bool {
	return !slices.ContainsFunc(pc.done, func(done <-chan struct{}) bool {
		select {
		case <-done:
			return false
		default:
			return true
		}
	})
}

func (pc *pendingChange) answer(ctx actor.Context, reply any) {
	for _, caller := range pc.callers {
		ctx.Send(caller, reply)
	}
	pc.callers = nil
}

// changeIdentity subscribes or unsubscribes a virtual actor, and responds once that has taken effect.
func (sm *subscriptionManager) changeIdentity(ctx actor.Context, m *subscription) {
	b := sm.batchers[m.topic]
	if b == nil {
		b = &changeBatcher{topic: m.topic, pending: make(map[subscriber]*pendingChange), unstored: newGroups(sm.id, &sm.versions)}
		sm.batchers[m.topic] = b
	}
	pc := b.pending[m.to]
	if pc == nil {
		pc = new(pendingChange)
		b.pending[m.to] = pc
	}
	if pc.on != m.on {
		pc.done = nil
	}
	pc.on = m.on
	pc.callers = append(pc.callers, ctx.Sender())
	pc.done = append(pc.done, m.done)
	sm.submit(ctx, b, time.Now().Add(renewalInterval))
}

// submit sends a batch of pending changes, unless one is in flight. If its receiver fails, it retries until the given time.
func (sm *subscriptionManager) submit(ctx actor.Context, b *changeBatcher, until time.Time) {
	if b.sending {
		return
	}
	maps.DeleteFunc(b.pending, func(_ subscriber, pc *pendingChange) bool { return pc.isAbandoned() })
	if len(b.pending) == 0 {
		return
	}

	b.sending = true
	batch, reply := sm.sendBatch(b)
	ctx.ReenterAfter(reply, func(reply any, err error) {
		b.sending = false
		if err == nil {
			b.confirm(ctx, batch, changeIn(reply).GetStored())
			sm.submit(ctx, b, time.Now().Add(renewalInterval))
			return
		}

		b.putBack(batch)
		if errors.Is(err, actor.ErrUnknownOutcome) && time.Now().Before(until) {
			sm.submit(ctx, b, until) // the host failed; the change is idempotent
			return
		}
		for _, pc := range b.pending {
			pc.answer(ctx, err)
		}
		clear(b.pending)
	})
}

// sendBatch removes some pending changes and sends them.
func (sm *subscriptionManager) sendBatch(b *changeBatcher) (batch map[subscriber]*pendingChange, reply *actor.Future) {
	batch = make(map[subscriber]*pendingChange)
	m := new(clusterpb.IdentityChange)
	size := 0
	for to, pc := range b.pending {
		batch[to] = pc
		delete(b.pending, to)
		addTo(m, to, pc.on)
		size += len(to.id)
		if len(batch) == maxChanges || size >= pageBytes {
			break
		}
	}
	return batch, sm.c.RequestFuture(registryIdentity(b.topic), subscriptions.NewChange(m), renewalInterval)
}

func (b *changeBatcher) confirm(ctx actor.Context, batch map[subscriber]*pendingChange, stored bool) {
	for to, pc := range batch {
		b.unstored.set(to, pc.on && !stored)
		pc.answer(ctx, true)
	}
}

// putBack makes the changes of a batch that has failed pending again, unless later ones have replaced them.
func (b *changeBatcher) putBack(batch map[subscriber]*pendingChange) {
	for to, pc := range batch {
		if later := b.pending[to]; later != nil {
			later.callers = append(later.callers, pc.callers...)
		} else {
			b.pending[to] = pc
		}
	}
}

// renewUnstored renews the subscriptions that are not stored.
func (sm *subscriptionManager) renewUnstored(ctx actor.Context) {
	for topic, b := range sm.batchers {
		b.unstored.trim()
		if b.unstored.empty() && !b.sending {
			delete(sm.batchers, topic)
		}
		for _, g := range b.unstored.all {
			if len(g.all) > 0 {
				sm.restore(ctx, b, g)
			}
		}
	}
}

// restore offers the subscribers of g to the registry, and forgets those that it has stored or unsubscribed.
func (sm *subscriptionManager) restore(ctx actor.Context, b *changeBatcher, g *group) {
	m := &clusterpb.IdentityChange{Added: g.encode().GetSubscribers(), Restores: true}
	version := g.version
	ctx.ReenterAfter(sm.c.RequestFuture(registryIdentity(b.topic), subscriptions.NewChange(m), renewalInterval), func(reply any, _ error) {
		if g.version != version { // the reply may be out of date, so leave it to the next renewal
			return
		}
		forgotten := changeIn(reply).GetRemoved()
		if changeIn(reply).GetStored() {
			forgotten = m.GetAdded()
		}
		for _, to := range forgotten {
			b.unstored.set(decodeSubscriber(to), false)
		}
	})
}

// changeIn returns the change in a registry's reply, or nil.
func changeIn(reply any) *clusterpb.IdentityChange {
	m, _ := reply.(*clusterpb.Subscriptions)
	return m.GetChange()
}
