package cluster

import (
	"context"
	"log/slog"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// A Provider discovers the members of a cluster. It holds no per-node state, so several
// nodes in a process can share one.
type Provider interface {
	// Run announces node.Self until ctx is done, then withdraws it and returns nil. In
	// the meantime it calls node.Report with each change of membership. The first report
	// must include the node itself, unless it is a client. Run must retry transient
	// failures, and return an error only if waiting cannot help.
	Run(ctx context.Context, node Node) error
}

// Checker is an optional interface for a [Provider]. Check is called before the node is
// announced, and returns all errors in the provider's configuration.
type Checker interface {
	Check(ctx context.Context, network remote.Network) error
}

// A Node gives a [Provider] access to the node that it serves. It is safe for concurrent
// use.
type Node interface {
	// ClusterName returns the name of the cluster.
	ClusterName() string
	// Self returns the member that the provider should currently announce.
	Self() Member
	// Client reports whether the node only watches the membership without joining it.
	Client() bool
	// Changed returns a channel that is closed the next time Self changes.
	Changed() <-chan struct{}
	// Report replaces the node's list of members. The provider must not modify members
	// afterward.
	Report(members []Member)
	// Network returns the network that the node uses for its own connections.
	Network() remote.Network
	Logger() *slog.Logger
	// Strict reports whether the node enforces single activation, which requires a
	// [ViewStore] that calls [Keep].
	Strict() bool
}

// providerNode implements [Node].
type providerNode struct{ n *node }

func (p providerNode) ClusterName() string      { return p.n.config.Name }
func (p providerNode) Self() Member             { return exportMember(p.n.roster.Self()) }
func (p providerNode) Client() bool             { return p.n.roster.Client }
func (p providerNode) Changed() <-chan struct{} { return p.n.roster.SelfChanged() }
func (p providerNode) Logger() *slog.Logger     { return p.n.system.Logger() }

func (p providerNode) Report(members []Member) {
	report := make([]roster.Member, len(members))
	for i, m := range members {
		report[i] = m.internal()
	}
	p.n.roster.Reported.Store(roster.Report{Members: report})
}

func (p providerNode) Network() remote.Network {
	if p.n.config.Remote.Network == nil {
		return remote.TCP{}
	}
	return p.n.config.Remote.Network
}

func (p providerNode) Strict() bool {
	_, ok := p.n.locator.(Placer)
	return ok
}
