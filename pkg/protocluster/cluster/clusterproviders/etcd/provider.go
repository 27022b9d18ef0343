package etcd

import (
	"context"
	"log/slog"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Provider is a [cluster.ViewStore] backed by etcd. It holds no per-node state, so
// several nodes can share one Provider.
type Provider struct{ config Config }

var (
	_ cluster.ViewStore = (*Provider)(nil)
	_ cluster.Checker   = (*Provider)(nil)
)

// New returns an etcd provider. Settings that the options omit come from etcdctl's
// environment variables, and the endpoints default to the local server. Configuration
// errors are reported by [Provider.Check] and [Provider.OpenStore].
func New(opts ...Option) *Provider {
	p := new(Provider)
	for _, opt := range opts {
		opt(&p.config)
	}
	return p
}

// Check implements [cluster.Checker]. It reports all configuration errors without
// contacting etcd.
func (p *Provider) Check(_ context.Context, network remote.Network) error {
	_, err := newAgent(p.config, network, slog.New(slog.DiscardHandler))
	return err
}

// Run implements [cluster.Provider].
func (p *Provider) Run(ctx context.Context, node cluster.Node) error {
	return viewstore.Run(ctx, p, node)
}

// OpenStore implements [cluster.ViewStore].
func (p *Provider) OpenStore(node cluster.Node) (cluster.Store, error) {
	log := node.Logger().With("cluster", node.ClusterName(), "etcd", p.config.address())
	a, err := newAgent(p.config, node.Network(), log)
	if err != nil {
		return nil, err
	}
	s := &store{
		agent: a, keys: clientv3.NewKVFromKVClient(pb.NewKVClient(a), nil), watches: pb.NewWatchClient(a), leases: pb.NewLeaseClient(a),
		folder: p.config.prefix() + "/" + viewstore.Segment(node.ClusterName()) + "/", access: "readwrite",
	}
	s.announced = keepalive.NewRegistration(keepalive.NewOutage(log, "etcd", "join request"), s.failed)
	if node.Client() {
		s.access = "read"
	}
	return s, nil
}
