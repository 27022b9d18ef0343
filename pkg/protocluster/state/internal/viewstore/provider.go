package viewstore

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Provider is a [cluster.ViewStore] that calls itself to open a node's store.
type Provider func(node cluster.Node) (cluster.Store, error)

// OpenStore implements [cluster.ViewStore].
func (p Provider) OpenStore(node cluster.Node) (cluster.Store, error) { return p(node) }

// Run implements [cluster.Provider].
func (p Provider) Run(ctx context.Context, node cluster.Node) error {
	store, err := p(node)
	if err != nil {
		return err
	}
	return cluster.Keep(ctx, node, store)
}
