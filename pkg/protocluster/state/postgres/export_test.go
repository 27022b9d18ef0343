package postgres

import (
	"context"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// UseOnlyArrays gives small batches the statements of large ones.
func (s *Store) UseOnlyArrays() { s.onlyArrays = true }

// Pool returns the pool of the store's transactions.
func (s *Store) Pool() *pgxpool.Pool { return s.pool }

// ExpectsLocks reports whether batches skip locked rows.
func (s *Store) ExpectsLocks() bool { return s.conns.ExpectsLocks() }

// SaveBatch saves the changes as one batch, and returns the error of each.
func (s *Store) SaveBatch(ctx context.Context, changes ...*driver.Change) (each []error, err error) {
	var batch []*saveCall
	for _, c := range changes {
		batch = append(batch, &saveCall{Key: c.ID, In: saveInput{Change: c}})
	}
	mode := waitForLockedRows
	if s.ExpectsLocks() {
		mode = skipLockedRows
	}
	err = s.saveBatch(ctx, batch, mode)
	for _, c := range batch {
		each = append(each, c.Err)
	}
	return each, err
}

// WrittenTables returns the tables whose rows a save tests for locks.
func WrittenTables() []string { return writtenTables() }
