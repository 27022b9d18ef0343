package sqlite

import (
	"context"
	"database/sql"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// This file stores the entries of each state.Map. A state that turns out to have some is read again, together with them. Other
// states therefore cost nothing more, and can be read from a database that lacks the table.

const (
	upsertMapEntry = `INSERT OR REPLACE INTO grain_map (kind, identity, field, key, value) VALUES (?, ?, ?, ?, ?)`
	deleteMapEntry = eraseMaps + ` AND field = ? AND key = ?`
	clearMap       = eraseMaps + ` AND field = ?`
	eraseMaps      = `DELETE FROM grain_map WHERE kind = ? AND identity = ?`

	// mapsOfState is the argument of mapfield.Join for a row s of grain_state.
	mapsOfState = `(SELECT group_concat(` + mapfield.RowAsText + `, '') FROM grain_map m WHERE m.kind = s.kind AND m.identity = s.identity)`

	selectStateWithMaps = `SELECT ` + stateColumns + `, ` + mapsOfState + ` FROM grain_state s WHERE kind = ? AND identity = ?`
)

// writeMaps writes the changes of c to the maps.
func writeMaps(ctx context.Context, tx transaction, c *driver.Change) error {
	for _, field := range c.ClearedMaps {
		if _, err := tx.exec(ctx, clearMap, c.ID.Kind, c.ID.Identity, field); err != nil {
			return err
		}
	}

	for _, e := range c.MapEntries {
		var err error
		if e.JSON == nil {
			_, err = tx.exec(ctx, deleteMapEntry, c.ID.Kind, c.ID.Identity, e.Field, e.Key)
		} else {
			_, err = tx.exec(ctx, upsertMapEntry, c.ID.Kind, c.ID.Identity, e.Field, e.Key, string(e.JSON))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// loadWithMaps returns the record of id, whose state has the entries of its maps.
func (s *Store) loadWithMaps(ctx context.Context, id cluster.Identity) (driver.Record, error) {
	found, err := queryAll(ctx, s.reader.query, func(rows *sql.Rows, row *stateRow) error {
		var maps []byte
		err := row.scan(rows, &maps)
		mapfield.Join(&row.Record, maps)
		return err
	}, selectStateWithMaps, id.Kind, id.Identity)
	if err != nil || len(found) == 0 {
		return driver.Record{}, s.notApplied(err)
	}
	return found[0].Record, nil
}
