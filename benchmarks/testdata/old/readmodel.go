package path

import (
	"context"

	"github.com/protocluster/workshop/benchmarks/internal/path/internal/shop"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// readModelKind inserts one event at a time, for a library without state.BatchProjection.
func readModelKind(name string, store state.Store, stored func(position uint64)) cluster.Kind {
	const insert = `INSERT INTO delivery (position, product, count) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`
	db := service.DB(store)
	return state.Projection(name, store, productKindName, state.Type[shop.Product]{},
		func(ctx context.Context, e state.Event, delivery *shop.Product) error {
			if _, err := db.ExecContext(ctx, insert, e.Position, e.ID.Identity, delivery.Count); err != nil {
				return err
			}
			stored(e.Position)
			return nil
		})
}
