package postgres

import (
	"bytes"
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// This file has the SQL for the entries of each state.Map. The statement of change.go writes them. A state that turns out to have some
// is read again, together with them. Other states therefore cost nothing more, and can be read from a
// database that lacks the table.

const (
	// clearMaps deletes the entries of one field for each input c. Like eraseEffects, it runs before updateStates, and locks the
	// identities whose change is about to be applied.
	clearMaps = `DELETE FROM grain_map WHERE ctid = ANY (ARRAY(SELECT m.ctid
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::bigint[], $6::boolean[], $7::text[])
				AS c (kind, identity, made_from, epoch, counter, claimed, field),
			LATERAL (SELECT true AS fresh FROM grain_state s
				WHERE s.kind = c.kind AND s.identity = c.identity AND ` + acceptsChange + ` FOR NO KEY UPDATE) s,
			LATERAL (SELECT ctid FROM grain_map m
				WHERE s.fresh AND m.kind = c.kind AND m.identity = c.identity AND m.field = c.field OFFSET 0) m))`

	// These are further steps of the statement of change.go.
	mapEntryInput = `SELECT unnest($%d::bigint[]) AS n, unnest($%d::text[]) AS kind, unnest($%d::text[]) AS identity,
		unnest($%d::text[]) AS field, unnest($%d::text[]) AS key`
	upsertMapEntries = `entries AS (INSERT INTO grain_map (kind, identity, field, key, value)
		SELECT kind, identity, field, key, value::json FROM (` + mapEntryInput + `, unnest($%d::text[]) AS value) e` + ifApplied + `
		ON CONFLICT (kind, identity, field, key) DO UPDATE SET value = excluded.value)`
	deleteMapEntries = `deleted_entries AS (DELETE FROM grain_map m USING (` + mapEntryInput + `) e` + ifApplied + `
		AND m.kind = ANY (ARRAY[e.kind]) AND m.identity = e.identity AND m.field = e.field AND m.key = e.key)`

	rowsOfState = ` FROM grain_map m WHERE m.kind = grain_state.kind AND m.identity = grain_state.identity`
	// stateWithMaps is the state of a row of grain_state, followed by the argument of mapfield.Join.
	stateWithMaps = wholeState + ` || coalesce((SELECT string_agg(` + mapfield.RowAsText + `, '')` + rowsOfState + `), '')`
	// stateWithMapsUnlessLarge is to stateWithMaps what stateUnlessLarge is to wholeState. It also omits a state with many rows, which
	// are cheaper to read one by one.
	stateWithMapsUnlessLarge = `CASE WHEN EXISTS (SELECT` + rowsOfState + ` OFFSET 500) THEN ''
		ELSE (SELECT ` + stateUnlessLarge + ` FROM (SELECT ` + stateWithMaps + ` AS state OFFSET 0) whole) END`

	// A large load reads the state and then selectMapRows, both as of one moment.
	repeatableRead = `SET transaction_isolation = 'repeatable read'`
	selectMapRows  = `SELECT field, key, value::text FROM grain_map WHERE kind = $1 AND identity = $2`

	// mapEntryNamed is a condition for listLocked, whose input has the name that mapEntryName returns.
	mapEntryNamed = ofIdentity + ` AND r.field = split_part(s.name, '"', 1) AND r.key = substr(s.name, strpos(s.name, '"') + 1)`
)

// mapEntryName joins the field and the key of e with a character that no field's name has.
func mapEntryName(e driver.MapEntry) string { return e.Field + `"` + e.Key }

// queueClearedMaps adds clearMaps to p, if a change of batch needs it.
func queueClearedMaps(p *pipeline, batch []*saveCall) {
	var fields columns
	for _, call := range batch {
		c := call.In
		for _, field := range c.ClearedMaps {
			fields.add(c.ID.Kind, c.ID.Identity, int64(c.From), int64(c.Token.Epoch), int64(c.Token.Counter), c.Claimed, field)
		}
	}
	p.queueUnlessEmpty(clearMaps, fields)
}

// queueExtraTime gives p the time that the changes of batch need for their rows.
func queueExtraTime(p *pipeline, batch []*saveCall) {
	var extra time.Duration
	for _, c := range batch {
		extra += c.In.ExtraTime
	}
	if extra > 0 {
		p.Extend(extra)
	}
}

// loadWithMaps reads the record of l again, with the entries of its maps. See loadLarge for ignoreDeadline.
func (s *Store) loadWithMaps(ctx context.Context, l *loadResult, ignoreDeadline bool) error {
	again, err := s.loads.Do(ctx, l.id, loadInput{form: withMaps})
	if err != nil {
		return err
	}
	l.replaceRecord(again.Record)

	if !stateWasOmitted(l.State) {
		joinMaps(&l.Record)
		return nil
	}

	rows := make(mapfield.Rows)
	var field, key, value pgtype.DriverBytes
	p := newPipeline(repeatableRead)
	p.QueueStream(selectMapRows, []any{l.id.Kind, l.id.Identity}, []any{&field, &key, &value}, func() error {
		rows.Add(string(field), key, value)
		return nil
	})
	if err := s.loadLarge(ctx, p, l, ignoreDeadline); err != nil {
		return err
	}
	rows.Join(&l.Record)
	return nil
}

// joinMaps completes a record that has been read in the form withMaps.
func joinMaps(r *driver.Record) {
	if end := bytes.Index(r.State.JSON, []byte(mapfield.Separator)); end >= 0 {
		rows := r.State.JSON[end:]
		r.State.JSON = r.State.JSON[:end]
		mapfield.Join(r, rows)
	}
}
