package pubsub

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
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

func (w *pendingChange) isAbandoned() bool {
	return !slices.ContainsFunc(w.done, func(done <-chan struct{}) bool {
		select {
		case <-done:
			return false
		default:
			return true
		}
	})
}

func (w *pendingChange) answer(ctx actor.Context, reply any) {
	for _, caller := range w.callers {
		ctx.Send(caller, reply)
	}
	w.callers = nil
}

// changeIdentity subscribes or unsubscribes a virtual actor, and responds once that has taken effect.
func (h *subscriptionManager) changeIdentity(ctx actor.Context, m *subscription) {
	e := h.batchers[m.topic]
	if e == nil {
		e = &changeBatcher{topic: m.topic, pending: make(map[subscriber]*pendingChange), unstored: newGroups(h.id, &h.versions)}
		h.batchers[m.topic] = e
	}
	w := e.pending[m.to]
	if w == nil {
		w = new(pendingChange)
		e.pending[m.to] = w
	}
	if w.on != m.on {
		w.done = nil
	}
	w.on, w.callers, w.done = m.on, append(w.callers, ctx.Sender()), append(w.done, m.done)
	h.submit(ctx, e, time.Now().Add(renewalInterval))
}

// submit sends a batch of pending changes, unless one is in flight. If its receiver fails, it retries until the given time.
func (h *subscriptionManager) submit(ctx actor.Context, e *changeBatcher, until time.Time) {
	if e.sending {
		return
	}
	maps.DeleteFunc(e.pending, func(_ subscriber, w *pendingChange) bool { return w.isAbandoned() })
	if len(e.pending) == 0 {
		return
	}

	e.sending = true
	batch, reply := h.sendBatch(e)
	ctx.ReenterAfter(reply, func(reply any, err error) {
		e.sending = false
		if err == nil {
			e.confirm(ctx, batch, changeIn(reply).GetStored())
			h.submit(ctx, e, time.Now().Add(renewalInterval))
			return
		}

		e.putBack(batch)
		if errors.Is(err, actor.ErrUnknownOutcome) && time.Now().Before(until) {
			h.submit(ctx, e, until) // the host failed; the change is idempotent
			return
		}
		for _, w := range e.pending {
			w.answer(ctx, err)
		}
		clear(e.pending)
	})
}

// sendBatch removes some pending changes and sends them.
func (h *subscriptionManager) sendBatch(e *changeBatcher) (batch map[subscriber]*pendingChange, reply *actor.Future) {
	batch, m := make(map[subscriber]*pendingChange), new(clusterpb.IdentityChange)
	size := 0
	for to, w := range e.pending {
		batch[to] = w
		delete(e.pending, to)
		addTo(m, to, w.on)
		if size += len(to.id); len(batch) == maxChanges || size >= pageBytes {
			break
		}
	}
	return batch, h.c.RequestFuture(registryIdentity(e.topic), wrapChange(m), renewalInterval)
}

func (e *changeBatcher) confirm(ctx actor.Context, batch map[subscriber]*pendingChange, stored bool) {
	for to, w := range batch {
		e.unstored.set(to, w.on && !stored)
		w.answer(ctx, true)
	}
}

// putBack makes the changes of a batch that has failed pending again, unless later ones have replaced them.
func (e *changeBatcher) putBack(batch map[subscriber]*pendingChange) {
	for to, w := range batch {
		if later := e.pending[to]; later != nil {
			later.callers = append(later.callers, w.callers...)
		} else {
			e.pending[to] = w
		}
	}
}

// renewUnstored renews the subscriptions that are not stored.
func (h *subscriptionManager) renewUnstored(ctx actor.Context) {
	for topic, e := range h.batchers {
		if e.unstored.trim(); e.unstored.empty() && !e.sending {
			delete(h.batchers, topic)
		}
		for _, g := range e.unstored.all {
			if len(g.all) > 0 {
				h.restore(ctx, e, g)
			}
		}
	}
}

// restore offers the subscribers of g to the registry, and forgets those that it has stored or unsubscribed.
func (h *subscriptionManager) restore(ctx actor.Context, e *changeBatcher, g *group) {
	m, version := &clusterpb.IdentityChange{Added: g.encode().GetSubscribers(), Restores: true}, g.version
	ctx.ReenterAfter(h.c.RequestFuture(registryIdentity(e.topic), wrapChange(m), renewalInterval), func(reply any, _ error) {
		if g.version != version { // the reply may be out of date, so leave it to the next renewal
			return
		}
		forgotten := changeIn(reply).GetRemoved()
		if changeIn(reply).GetStored() {
			forgotten = m.GetAdded()
		}
		for _, to := range forgotten {
			e.unstored.set(decodeSubscriber(to), false)
		}
	})
}

// changeIn returns the change in a registry's reply, or nil.
func changeIn(reply any) *clusterpb.IdentityChange {
	m, _ := reply.(*clusterpb.Subscriptions)
	return m.GetChange()
}
