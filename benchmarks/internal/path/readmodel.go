package path

import (
	"context"
	"encoding/json"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/path/internal/shop"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// readModelKind returns the projection of docs/guides/event-sourcing.md. After each statement, it calls stored with the
// position of the last event.
func readModelKind(name string, store state.Store, stored func(position uint64)) cluster.Kind {
	const insert = `INSERT INTO delivery (position, product, count)
		SELECT CAST(key AS bigint), value->>0, CAST(value->>1 AS bigint) FROM json_each($1) WHERE true
		ON CONFLICT DO NOTHING`
	db := service.DB(store)
	return state.BatchProjection(name, store, productKindName, state.Type[shop.Product]{},
		func(ctx context.Context, batch []state.Followed[shop.Product]) error {
			rows := map[uint64][]any{} // by position
			for _, f := range batch {
				rows[f.Stored.Position] = []any{f.Stored.ID.Identity, f.Event.Count}
			}
			data, err := json.Marshal(rows)
			if err != nil {
				return err
			}

			ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
			defer cancel()
			if _, err := db.ExecContext(ctx, insert, string(data)); err != nil {
				return err
			}
			stored(batch[len(batch)-1].Stored.Position)
			return nil
		})
}
