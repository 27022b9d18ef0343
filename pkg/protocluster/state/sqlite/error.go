package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"modernc.org/sqlite"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file classifies SQLite's errors for package state, which must know whether a failed write may have taken effect and whether
// a retry can help. It also adds advice for the operator.

// Primary result codes that get special treatment. See https://sqlite.org/rescode.html.
const (
	codeError      = 1 // the statement does not match the tables
	codeReadOnly   = 8
	codeBusy       = 5
	codeIO         = 10
	codeCorrupt    = 11
	codeFull       = 13
	codeCannotOpen = 14
	codeTooBig     = 18
	codeConstraint = 19
	codeMismatch   = 20
	codeNoDatabase = 26
)

// codeShortRead is the extended result code for a file that is shorter than expected.
const codeShortRead = 522

// resultCode returns the primary result code of err, or 0 if it has none.
func resultCode(err error) int {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		return e.Code() & 0xff // the higher bits are the extended code
	}
	return 0
}

// notApplied wraps the error of a query, or of a transaction that did not commit, in one that says that nothing has changed:
// driver.ErrRefused if a retry cannot help, and otherwise actor.ErrNotDelivered. It returns nil if err is nil.
func (s *Store) notApplied(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, driver.ErrDuplicate) {
		return fmt.Errorf("%w: %w", driver.ErrRefused, err)
	}
	switch resultCode(err) {
	case codeTooBig, codeConstraint, codeMismatch: // any other code describes the file rather than the change
		return fmt.Errorf("%w: %w", driver.ErrRefused, s.explain(err))
	}
	return fmt.Errorf("%w: %w", actor.ErrNotDelivered, s.explain(err))
}

// txError returns the reason why a step of a transaction has failed with err. Package sql rolls a transaction
// back once its ctx is done, and then reports only that it "has already been committed or rolled back", or that a statement is closed.
func txError(ctx context.Context, err error) error {
	if err != nil && resultCode(err) == 0 && ctx.Err() != nil {
		return fmt.Errorf("the transaction was rolled back: %w", context.Cause(ctx))
	}
	return err
}

// commitError classifies the error of a commit. After an I/O error, the outcome is
// unknown.
func (s *Store) commitError(ctx context.Context, err error) error {
	if errors.Is(err, sql.ErrTxDone) { // the commit never began
		return s.notApplied(txError(ctx, err))
	}
	if resultCode(err) == codeIO || resultCode(err) == 0 {
		return s.explain(err)
	}
	return s.notApplied(err)
}

// mayBeCausedByOneCall reports whether the other calls of a batch that has failed with err may succeed without one of them.
// Besides its data, that call may need a table or a page that the others don't.
func mayBeCausedByOneCall(err error) bool {
	return errors.Is(err, driver.ErrRefused) || resultCode(err) == codeError || resultCode(err) == codeCorrupt
}

// explain marks err as a failure of the store. It adds the file name and a suggested remedy to an SQLite error.
func (s *Store) explain(err error) error {
	err = wire.StoreError(err)
	if resultCode(err) == 0 {
		return err
	}
	return fmt.Errorf("sqlite: %s: %w", s.path, withAdvice(err))
}

const corruptAdvice = "the file is corrupt, as happens when a backup is restored next to the old -wal file; " +
	"stop all members, move the file and its -wal and -shm files away, and then restore a backup"

// withAdvice appends a suggested remedy to err, if one is known.
func withAdvice(err error) error {
	advice := map[int]string{
		codeError:      "the tables may have been altered; compare them with the schema directory of package sqlite",
		codeReadOnly:   "this process needs write permission for the file and its directory",
		codeBusy:       "another process has locked the file",
		codeCorrupt:    corruptAdvice,
		codeFull:       "free up disk space",
		codeCannotOpen: "check that the path names a file, and that its directory exists and is writable",
		codeNoDatabase: "the file is not an SQLite database; use another path",
	}[resultCode(err)]
	if e, ok := errors.AsType[*sqlite.Error](err); ok && e.Code() == codeShortRead {
		advice = "the file may have been deleted or replaced while another process was using it; stop that process and retry"
	}
	if advice == "" {
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}
