package queuestats

import (
	"context"
	"errors"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// TakeDerived returns the projections of db, and the unfinished indexes of kinds that have no host. Only a host knows whether
// an index is still declared, so each reports its own.
func TakeDerived(ctx context.Context, node *cluster.Cluster, db inspect.Database) (d inspect.Derived, err error) {
	if d.Projections, err = db.Projections(ctx); err != nil {
		return d, err
	}
	for i := range d.Projections {
		d.Projections[i].Hosted = IsHosted(node, d.Projections[i].Kind)
	}
	if d.Indexes, err = db.UnbuiltIndexes(ctx); errors.Is(err, inspect.ErrUnsupported) {
		err = nil
	}
	d.Indexes = slices.DeleteFunc(d.Indexes, func(ix inspect.Index) bool { return IsHosted(node, ix.Kind) })
	return d, err
}
