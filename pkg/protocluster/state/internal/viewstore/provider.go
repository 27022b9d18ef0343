package viewstore

import (
	"context"
	"errors"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Provider is a [cluster.ViewStore] that calls itself to open a node's store.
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

	if err := store.rivals.check(ctx); err != nil || ctx.Err() != nil {
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), pollTimeout)
		defer cancel()
		return errors.Join(err, store.Close(closing))
	}

	// Two clusters that start together both pass the check above. Once both have a view, at least one finds the other.
	ctx, stop := context.WithCancel(ctx)
	var rechecking sync.WaitGroup
	var refusal error
	rechecking.Go(func() {
		if !awaitUp(ctx, node) {
			return
		}
		refusal = store.rivals.check(ctx)
		if refusal != nil {
			stop()
		}
	})

	endRecheck := func() {
		stop()
		rechecking.Wait()
	}
	err = cluster.Keep(ctx, node, closeAfter{store, endRecheck})
	endRecheck() // Keep does not close the store if it rejects the node
	return errors.Join(refusal, err)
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

// closeAfter is a Store that ends another user of its tables before it closes them.
type closeAfter struct {
	*Store

	endUser func()
}

func (c closeAfter) Close(ctx context.Context) error {
	c.endUser()
	return c.Store.Close(ctx)
}
