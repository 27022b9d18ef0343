package kubernetes

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/redact"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Provider is a [cluster.ViewStore] backed by the Kubernetes API server. It holds no
// per-node state, so several nodes can share one Provider.
type Provider struct{ config Config }

var (
	_ cluster.ViewStore = (*Provider)(nil)
	_ cluster.Checker   = (*Provider)(nil)
)

// New returns a Kubernetes provider. By default, it uses the in-cluster configuration of
// the current pod. Configuration errors are reported by [Provider.Check] and
// [Provider.OpenStore].
func New(opts ...Option) *Provider {
	p := new(Provider)
	for _, opt := range opts {
		opt(&p.config)
	}
	return p
}

// Check implements [cluster.Checker]. It reports all configuration errors without
// contacting the API server.
func (p *Provider) Check(context.Context, remote.Network) error {
	_, err := p.config.complete()
	return err
}

// Run implements [cluster.Provider].
func (p *Provider) Run(ctx context.Context, node cluster.Node) error {
	return viewstore.Run(ctx, p, node)
}

// OpenStore implements [cluster.ViewStore].
func (p *Provider) OpenStore(node cluster.Node) (cluster.Store, error) {
	config, err := p.config.complete()
	if err != nil {
		return nil, err
	}
	log := node.Logger().With("cluster", node.ClusterName(), "kubernetes", redact.URL(config.Server))
	s := &store{api: newAPI(config, node.Network()), client: node.Client(), sightings: make(map[string]sighting)}
	s.announced = keepalive.NewRegistration(keepalive.NewOutage(log, "kubernetes", "join request"), s.failed)
	s.view, s.join = mapNames(node.ClusterName())
	return s, nil
}
