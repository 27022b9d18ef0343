package consul

import (
	"context"
	"log/slog"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Provider is a [cluster.ViewStore] backed by Consul. It holds no per-node state, so
// several nodes can share one Provider.
type Provider struct{ config Config }

var (
	_ cluster.ViewStore = (*Provider)(nil)
	_ cluster.Checker   = (*Provider)(nil)
)

// New returns a Consul provider. Settings that the options omit come from Consul's
// environment variables, and the address defaults to the local agent. Configuration
// errors are reported by [Provider.Check] and [Provider.OpenStore].
func New(opts ...Option) *Provider {
	p := new(Provider)
	for _, opt := range opts {
		opt(&p.config)
	}
	return p
}

// Check implements [cluster.Checker]. It reports all configuration errors without
// contacting Consul.
func (p *Provider) Check(_ context.Context, network remote.Network) error {
	_, err := dial(p.config, network, slog.New(slog.DiscardHandler))
	return err
}

// Run implements [cluster.Provider].
func (p *Provider) Run(ctx context.Context, node cluster.Node) error {
	return viewstore.Run(ctx, p, node)
}

// OpenStore implements [cluster.ViewStore].
func (p *Provider) OpenStore(node cluster.Node) (cluster.Store, error) {
	name := node.ClusterName()
	log := node.Logger().With("cluster", name, "consul", p.config.address())
	agent, err := dial(p.config, node.Network(), log)
	if err != nil {
		return nil, err
	}
	s := &store{agent: agent, showMu: keepalive.NewMutex(), log: log}
	s.announced = keepalive.NewRegistration(keepalive.NewOutage(s.log, "consul", "join request"), s.lockFailed)
	s.showing = keepalive.NewOutage(s.log, "consul", "service registration")
	s.folder = p.config.prefix() + "/" + viewstore.Segment(name) + "/"
	s.cluster, s.service = name, p.config.Service
	s.access = "write"
	if node.Client() {
		s.access = "read"
	}
	return s, nil
}
