package scale

import (
	"context"
	"fmt"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/cluster/clusterproviders/test"
	"github.com/asynkron/protoactor-go/cluster/identitylookup/disthash"
	"github.com/asynkron/protoactor-go/remote"

	"github.com/protocluster/workshop/benchmarks/internal/peers"
)

// queueSlots is the initial size of each per-peer queue. The default of a million takes
// 16 MB per pair of members, which would exhaust memory in a large cluster.
const queueSlots = 1000

// protoActor is a group of protoactor-go members with an in-memory provider.
type protoActor struct {
	agent *test.InMemAgent

	mu      sync.Mutex
	members []*cluster.Cluster
}

func newProtoActor(members int) (group, error) {
	return &protoActor{agent: test.NewInMemAgent()}, allow(members, 1)
}

func (p *protoActor) add(_ context.Context, n int) error {
	var joining sync.WaitGroup
	for range n {
		idler := cluster.NewKind(kind, actor.PropsFromFunc(func(actor.Context) {}))
		m := cluster.New(peers.NewProtoActor(), cluster.Configure("scale", test.NewTestProvider(p.agent), disthash.New(),
			remote.Configure("127.0.0.1", 0, remote.WithEndpointWriterQueueSize(queueSlots)), cluster.WithKinds(idler)))
		p.mu.Lock()
		p.members = append(p.members, m)
		p.mu.Unlock()
		joining.Go(m.StartMember)
	}
	joining.Wait()
	return nil
}

func (p *protoActor) agreed(members int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range p.members {
		if m.MemberList.Length() != members {
			return false
		}
	}
	return len(p.members) == members
}

func (p *protoActor) activate(_ context.Context, identity string) error {
	if p.members[0].Get(identity, kind) == nil {
		return fmt.Errorf("scale: %s was not activated", identity)
	}
	return nil
}
