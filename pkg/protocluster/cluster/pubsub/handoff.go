package pubsub

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
)

// This file keeps a topic's messages and their order through a move. The old member goes on sending what it holds. The new
// activation learns for which subscribers that is, and holds back only their messages until the old member is done.

// maxFlush is how long a stopping topic waits for its messages to arrive, which usually leaves none in its queues.
const maxFlush = time.Second

// handOff tells the topic's next activation what this one leaves unfinished.
func (t *topic) handOff(ctx actor.Context) {
	node := t.ext.node
	if t.hasPublished {
		t.flush(ctx)
	}

	m := new(clusterpb.TopicHandover)
	if isMoving(ctx) {
		t.nodes.expire()
		m.Nodes = t.nodes.relays()
	}
	for _, b := range t.out.predecessorQueues() {
		m.Backlogs = append(m.Backlogs, b.encode())
	}
	if !t.out.empty() {
		if pid, err := node.System().SpawnNamed(actor.PropsFromFunc(t.out.reportBacklog), managerName+"-"+rand.Text()); err == nil {
			m.Backlogs = append(m.Backlogs, t.out.describe(node.System().Address(), pid.ID))
		}
	}

	hasNews := len(m.Nodes)+len(m.Backlogs) > 0
	buffered := t.list.buffered
	if !hasNews && len(buffered) == 0 {
		return
	}
	t.ext.handOff(topicIdentity(t.name), func(ctx context.Context) {
		if hasNews {
			t.ext.deliver(ctx, topicIdentity(t.name), subscriptions.NewHandoff(m))
		}
		t.forward(ctx, buffered)
	})
}

// isMoving reports whether the activation of ctx is stopping in order to continue on another member.
func isMoving(ctx actor.Context) bool {
	end := grains.ActivationOf(ctx).End()
	return end == grains.Moved || end == grains.Leaving
}

// flush waits for a short time until other nodes have received what the topic has sent them.
func (t *topic) flush(ctx actor.Context) {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), maxFlush)
	defer cancel()
	t.out.flush(limited, slices.Collect(maps.Keys(t.list.all)))
}

// takeOver continues the work of the topic's previous activation.
func (t *topic) takeOver(m *clusterpb.TopicHandover) {
	for _, relay := range m.GetNodes() {
		t.nodes.note(relay, t.ext.node.View())
	}
	for _, predecessors := range m.GetBacklogs() {
		reporter := actor.NewPID(predecessors.GetAddress(), predecessors.GetId())
		t.out.follow(&predecessorQueue{node: t.ext.node, reporter: reporter, hashes: hashesIn(predecessors)})
	}
}

// reportBacklog is the handler of the actor that stands for the send queues of a stopped topic, until that is empty.
func (sq *sendQueues) reportBacklog(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started, *actor.ReceiveTimeout:
		ctx.SetReceiveTimeout(subscriptionTTL)
		if sq.empty() {
			ctx.Stop(ctx.Self())
		}
	case *clusterpb.TopicBacklog:
		ctx.Respond(sq.describe(ctx.System().Address(), ctx.Self().ID))
	}
}

// describe lists the receivers of sq, whose reporter has the given address and ID.
func (sq *sendQueues) describe(address, id string) *clusterpb.TopicBacklog {
	m := &clusterpb.TopicBacklog{Address: address, Id: id}
	for _, to := range sq.receivers() {
		m.Subscribers = append(m.Subscribers, uint32(to.hash()))
	}
	return m
}

// A predecessorQueue is the set of subscribers for which a stopped activation of a topic had messages when it was last asked.
// It is safe for concurrent use.
type predecessorQueue struct {
	node     *cluster.Cluster
	reporter *actor.PID

	mu     sync.Mutex
	hashes map[uint32]bool // a collision only delays a subscriber
	answer *actor.Future   // to the latest question; nil once it has been used
	asked  time.Time
}

func (b *predecessorQueue) has(to subscriber) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.hashes) > 0 && b.hashes[uint32(to.hash())]
}

func (b *predecessorQueue) encode() *clusterpb.TopicBacklog {
	b.mu.Lock()
	defer b.mu.Unlock()
	return &clusterpb.TopicBacklog{Address: b.reporter.Address, Id: b.reporter.ID, Subscribers: slices.Collect(maps.Keys(b.hashes))}
}

// poll applies the reporter's latest answer, and asks it again. It reports whether the queue is delivered, or its member is gone.
func (b *predecessorQueue) poll() (isOver bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.answer != nil && b.answer.Completed() {
		reply, err := b.answer.Result()
		if m, answered := reply.(*clusterpb.TopicBacklog); answered || errors.Is(err, actor.ErrNoActor) {
			b.hashes = hashesIn(m)
		}
		b.answer = nil
	}

	if _, isMember := b.node.View().At(b.reporter.Address); !isMember || len(b.hashes) == 0 {
		return true
	}
	if b.answer == nil && time.Since(b.asked) >= retryDelay {
		b.answer = b.node.System().RequestFuture(b.reporter, new(clusterpb.TopicBacklog), renewalInterval)
		b.asked = time.Now()
	}
	return false
}

// hashesIn returns the subscribers of m, which may be nil.
func hashesIn(m *clusterpb.TopicBacklog) map[uint32]bool {
	hashes := make(map[uint32]bool, len(m.GetSubscribers()))
	for _, hash := range m.GetSubscribers() {
		hashes[hash] = true
	}
	return hashes
}
