package kubernetes

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/redact"
	"github.com/protocluster/workshop/pkg/protocluster/internal/upkeep"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Provider is a cluster.ViewStore on Kubernetes' API server. It holds no state of a node, so
// one value may serve several.
type Provider struct{ config Config }

var (
	_ cluster.ViewStore = (*Provider)(nil)
	_ cluster.Checker   = (*Provider)(nil)
)

// New is a provider for the Kubernetes that the options name; by default the one in one of
// whose pods this process is. What is wrong with them is said by Check and OpenStore.
func New(opts ...Option) *Provider {
	p := new(Provider)
	for _, opt := range opts {
		opt(&p.config)
	}
	return p
}

// Check implements cluster.Checker: it reports every fault of the configuration, and does
// not ask the API server.
func (p *Provider) Check(context.Context, remote.Network) error {
	_, err := p.config.complete()
	return err
}

// Run implements cluster.Provider.
func (p *Provider) Run(ctx context.Context, node cluster.Node) error {
	store, err := p.OpenStore(node)
	if err != nil {
		return err
	}
	return cluster.Keep(ctx, node, store)
}

// OpenStore implements cluster.ViewStore.
func (p *Provider) OpenStore(node cluster.Node) (cluster.Store, error) {
	config, err := p.config.complete()
	if err != nil {
		return nil, err
	}
	log := node.Logger().With("cluster", node.ClusterName(), "kubernetes", redact.URL(config.Server))
	s := &store{
		api: newAPI(config, node.Network()), client: node.Client(), sightings: make(map[string]sighting),
		announcing: upkeep.NewOutage(log, "kubernetes", "announced"), turn: upkeep.NewTurn(),
	}
	s.view, s.join = mapNames(node.ClusterName())
	return s, nil
}
