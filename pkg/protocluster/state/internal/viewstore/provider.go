package viewstore

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Provider is a function that opens a node's store. It implements [cluster.ViewStore].
type Provider func(node cluster.Node) (*Store, error)

// OpenStore implements [cluster.ViewStore].
func (p Provider) OpenStore(node cluster.Node) (cluster.Store, error) {
	store, err := p(node)
	if err != nil {
		return nil, err
	}
	return store, nil
}

// Run implements [cluster.Provider].
func (p Provider) Run(ctx context.Context, node cluster.Node) error {
	store, err := p(node)
	if err != nil {
		return err
	}
	return cluster.Keep(ctx, node, store)
}
