package viewstore

import (
	"context"
	"errors"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// This file runs a node's membership on a SQL store, and stops the node if it finds a rival: another running cluster that stores
// the same kinds in that database.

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

// Run implements [cluster.Provider]. It fails if another running cluster stores the node's kinds in the database.
func (p Provider) Run(ctx context.Context, node cluster.Node) error {
	store, err := p(node)
	if err != nil {
		return err
	}

	if err := store.rivals.run(ctx); err != nil || ctx.Err() != nil {
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), pollTimeout)
		defer cancel()
		return errors.Join(err, store.Close(closing))
	}

	// Two clusters that start together both pass the check above. Once both have a view, at least one finds the other.
	ctx, stop := context.WithCancel(ctx)
	var rechecking sync.WaitGroup
	var rivalErr error
	rechecking.Go(func() {
		if !awaitUp(ctx, node) {
			return
		}
		rivalErr = store.rivals.run(ctx)
		if rivalErr != nil {
			stop()
		}
	})

	endRecheck := func() {
		stop()
		rechecking.Wait()
	}
	err = cluster.Keep(ctx, node, recheckedStore{store, endRecheck})
	endRecheck() // Keep does not close the store if it rejects the node
	return errors.Join(rivalErr, err)
}

// awaitUp waits until node is a member that is up. It returns false if ctx is done first.
func awaitUp(ctx context.Context, node cluster.Node) bool {
	for {
		changed := node.Changed()
		if node.Self().Status == cluster.Up {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// A recheckedStore is a Store that ends the second check for rivals, which uses its tables, before it closes them.
type recheckedStore struct {
	*Store

	endRecheck func()
}

func (c recheckedStore) Close(ctx context.Context) error {
	c.endRecheck()
	return c.Store.Close(ctx)
}
