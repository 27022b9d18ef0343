package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

// This file reads which of the store's tables, columns and indexes exist, and decides whether the store can add the missing ones
// itself. Each schema.File is an SQL script that creates some of them.

// A catalog describes the schema that holds the store's tables.
type catalog struct {
	schema       string   // its quoted name
	owner        string   // the quoted name of the role that owns grain_outbox, or else the tables of 1.sql
	objects      []string // the names of the tables and usable indexes, and of the outbox's columns as grain_outbox.NAME
	invalid      []string // the indexes that cannot be used, which are not among the objects
	outboxBytes  int64
	columnGrants bool // a role has privileges on single columns of the outbox
}

// selectCatalog returns the fields of a catalog, in order. Its step home finds the schema that has the table grain_schema, relations
// lists the store's tables and indexes there, and outbox lists the columns of grain_outbox. It reads pg_class directly, because
// to_regclass may not see what another member has just created.
const selectCatalog = `WITH home AS (SELECT relnamespace, relowner FROM pg_class WHERE oid = to_regclass('grain_schema')),
		relations AS (SELECT c.oid, c.relowner, relname::text, indisvalid IS NOT false AS valid
			FROM home JOIN pg_class c USING (relnamespace) LEFT JOIN pg_index ON indexrelid = c.oid WHERE relname LIKE 'grain%'),
		outbox AS (SELECT attname, attacl FROM relations r JOIN pg_attribute ON attrelid = r.oid WHERE relname = 'grain_outbox')
	SELECT relnamespace::regnamespace::text,
		coalesce((SELECT relowner FROM relations WHERE relname = 'grain_outbox'), relowner)::regrole::text,
		ARRAY(SELECT relname FROM relations WHERE valid UNION ALL SELECT 'grain_outbox.' || attname FROM outbox),
		ARRAY(SELECT relname FROM relations WHERE NOT valid),
		coalesce((SELECT pg_relation_size(oid) FROM relations WHERE relname = 'grain_outbox'), 0),
		EXISTS (SELECT FROM outbox WHERE attacl IS NOT NULL)
	FROM home`

func readCatalog(ctx context.Context, tx pgx.Tx) (c catalog, err error) {
	err = tx.QueryRow(ctx, selectCatalog, pgx.QueryExecModeExec).
		Scan(&c.schema, &c.owner, &c.objects, &c.invalid, &c.outboxBytes, &c.columnGrants)
	return c, err
}

// maxIndexedBytes is the size of the largest outbox whose indexes the store creates. That blocks writes,
// for about half a second at this size.
const maxIndexedBytes = 32 << 20

// obstacle returns the reason why the store must leave f to an administrator, or nil if there is none.
func (c catalog) obstacle(f schema.File) error {
	for _, name := range c.invalid {
		if slices.Contains(f.Objects, name) {
			return fmt.Errorf("the index %s is still being built, or its build was interrupted and it must be dropped first", name)
		}
	}
	switch {
	case f.ScansOutbox && c.outboxBytes > maxIndexedBytes:
		return schema.ErrLargeOutbox
	case slices.Contains(f.Objects, traceColumn) && c.columnGrants: // that role's running members could read no inbox
		return errors.New("a role has privileges on single columns of grain_outbox, and must be granted the new column as it is added")
	}
	return nil
}
