package pubsub

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
)

// minWarmUp is the least time that a topic or a registry waits after a possible move, so that nodes can renew their subscriptions.
const minWarmUp = 250 * time.Millisecond

// queryActorName is the name of the query actor on each host of topics. It is part of the wire protocol.
const queryActorName = "pubsub-clerk"

// A queryActor is the actor that tells other members what its own member holds.
type queryActor struct{ ext *extension }

// Receive implements actor.Actor.
func (c queryActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *clusterpb.Subscriber: // a topic or a registry that has started
		ctx.Respond(c.ext.activeCounts.count(decodeSubscriber(m).identity()) > 0)
	case *clusterpb.IdentityChange: // an erasure on a member of v0.17.0, which asks for the subscriptions that its own store lacks
		ctx.Respond(subscriptions.NewAck())
	}
}

// activeCounts counts a member's activations and unfinished handoffs, for each topic and registry. It is safe for concurrent use.
type activeCounts struct {
	mu sync.Mutex
	of map[cluster.Identity]int
}

// add counts an activation or handoff of id, until release is called.
func (h *activeCounts) add(id cluster.Identity) (release func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.of[id]++

	return sync.OnceFunc(func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.of[id]--
		if h.of[id] == 0 {
			delete(h.of, id)
		}
	})
}

func (h *activeCounts) count(id cluster.Identity) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.of[id]
}

// warmedUp tells a topic or a registry that its previous activation has handed over, or has had its time.
type warmedUp struct{ grains.Private }

// warmUp registers the activation of ctx until release is called. If it may have moved, it is sent warmedUp once no earlier
// activation has anything left for it, or after limit.
func (ex *extension) warmUp(ctx actor.Context, mayHaveMoved bool, limit time.Duration) (release func()) {
	id, _ := cluster.IdentityOf(ctx)
	self := ctx.Self()
	remove := ex.activeCounts.add(id)
	if !mayHaveMoved {
		return remove
	}

	cancel := ex.tasks.Go("settling", func(ctx context.Context) {
		limited, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		began := time.Now()
		ex.awaitPredecessors(limited, id)
		if background.Sleep(ctx, minWarmUp-time.Since(began)) && ctx.Err() == nil {
			ex.node.System().Send(self, warmedUp{})
		}
	})
	return func() {
		remove()
		if cancel != nil {
			cancel()
		}
	}
}

// awaitPredecessors waits until the caller is the only one that is active for id in the cluster, or until ctx is done. It gives up after
// maxWarmUp on a member that has never answered, which usually has nothing.
func (ex *extension) awaitPredecessors(ctx context.Context, id cluster.Identity) {
	system := ex.node.System()
	began := time.Now()
	answered := make(map[string]bool)
	others := slices.DeleteFunc(slices.Clone(ex.node.View().Members), func(m cluster.Member) bool {
		return !m.Hosts(subscriptions.RegistryKind) || m.Address == system.Address()
	})
	for {
		answers := make(map[string]*actor.Future, len(others))
		for _, m := range others {
			answers[m.ID] = system.RequestFuture(actor.NewPID(m.Address, queryActorName), toIdentity(id).encode(), maxListWait)
		}
		others = slices.DeleteFunc(others, func(m cluster.Member) bool {
			holds, err := answers[m.ID].Wait(ctx)
			_, isMember := ex.node.View().Member(m.ID)
			answered[m.ID] = answered[m.ID] || err == nil
			isSilent := !answered[m.ID] && time.Since(began) >= maxWarmUp
			return holds == false || errors.Is(err, actor.ErrNoActor) || !isMember || isSilent
		})
		if len(others) == 0 && ex.activeCounts.count(id) <= 1 || !background.Sleep(ctx, retryDelay) {
			return
		}
	}
}
