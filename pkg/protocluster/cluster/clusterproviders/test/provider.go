package test

import (
	"cmp"
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Provider is a [cluster.Provider] whose nodes find each other through an [InMemAgent].
type Provider struct {
	agent *InMemAgent
	ttl   time.Duration
}

// An Option configures a [Provider].
type Option func(*Provider)

// WithTTL sets how long a member stays in the cluster after its last refresh. Members
// refresh three times per TTL. Zero selects the default of 3 seconds.
func WithTTL(d time.Duration) Option { return func(p *Provider) { p.ttl = d } }

// NewTestProvider returns a provider for any number of nodes in this process. Nodes see
// each other if they have the same cluster name and their providers share an agent.
func NewTestProvider(agent *InMemAgent, opts ...Option) *Provider {
	p := &Provider{agent: agent}
	for _, opt := range opts {
		opt(p)
	}
	p.ttl = cmp.Or(max(p.ttl, 0), 3*time.Second)
	return p
}

// Run implements [cluster.Provider]. A node with strict kinds uses the agent's view
// store. Other nodes use the agent's TTL-based member list.
func (p *Provider) Run(ctx context.Context, node cluster.Node) error {
	if node.Strict() {
		return p.agent.store.For(node.Self().ID).Run(ctx, node)
	}
	return p.observe(ctx, node)
}

// OpenStore implements [cluster.ViewStore].
func (p *Provider) OpenStore(node cluster.Node) (cluster.Store, error) {
	return p.agent.store.For(node.Self().ID).OpenStore(node)
}

// observe keeps the node registered and reports the agent's member list.
func (p *Provider) observe(ctx context.Context, node cluster.Node) error {
	name, ttl := node.ClusterName(), p.ttl
	if node.Client() {
		ttl = 0
	}
	defer func() { p.agent.withdraw(name, node.Self().ID) }()
	for {
		turned := node.Changed() // call before Self, so that no change is missed
		snapshot, err := p.agent.exchange(name, node.Self(), ttl)
		pause := p.ttl / 3
		if err == nil {
			node.Report(snapshot.members)
		}
		if !snapshot.next.IsZero() {
			pause = min(pause, time.Until(snapshot.next))
		}
		select {
		case <-ctx.Done():
		case <-turned:
		case <-snapshot.changed:
		case <-time.After(pause):
		}
		if ctx.Err() != nil {
			return nil
		}
	}
}
