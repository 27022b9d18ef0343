package sqlite

import (
	"errors"
	"fmt"

	"modernc.org/sqlite"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// The primary result codes that are told apart; see sqlite.org/rescode.html.
const (
	codeError      = 1 // the statement does not fit the tables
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

// code is the primary result code of err, 0 if it has none.
func code(err error) int {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		return e.Code() & 0xff
	}
	return 0
}

// undone is the error of what was not done: a query, or a transaction that was not committed.
func (s *Store) undone(err error) error {
	if err == nil {
		return nil
	}
	switch code(err) {
	case codeError, codeReadOnly, codeCorrupt, codeTooBig, codeConstraint, codeMismatch, codeNoDatabase:
		return fmt.Errorf("%w: %w", state.ErrRefused, s.explained(err))
	}
	return fmt.Errorf("%w: %w", actor.ErrNotDelivered, s.explained(err))
}

// committing is the error of a commit, which an I/O error leaves open.
func (s *Store) committing(err error) error {
	if code(err) == codeIO || code(err) == 0 {
		return s.explained(err)
	}
	return s.undone(err)
}

func refused(err error) bool { return errors.Is(err, state.ErrRefused) }

// explained adds to an error of SQLite which file it is about, and what to do about it.
func (s *Store) explained(err error) error {
	if code(err) == 0 {
		return err
	}
	return fmt.Errorf("sqlite: %s: %w", s.path, advised(err))
}

// advised adds what to do about err.
func advised(err error) error {
	advice := map[int]string{
		codeError:      "the tables may have been changed; compare them with the folder schema of package sqlite",
		codeReadOnly:   "this process may not write the file, or its folder",
		codeBusy:       "another process keeps the file locked",
		codeCorrupt:    "the file is damaged; restore a backup",
		codeFull:       "make room on the disk",
		codeCannotOpen: "see that it is a file, that it or at least its folder is there, and that this process may write in the folder",
		codeNoDatabase: "the file is no database of SQLite; use another path",
	}[code(err)]
	if advice == "" {
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}
