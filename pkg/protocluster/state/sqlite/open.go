package sqlite

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	_ "modernc.org/sqlite" // the driver

	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

//go:embed schema/*.sql
var schemas embed.FS

const (
	// readers is how many look at the file at a time; one writes.
	readers = 4
	// most changes are made together.
	most = 500
	// within is how long a transaction may take, and lockedFor how much of that it waits for
	// other processes. Those who ask wait for two seconds at a time: they hear that the file is
	// locked, and so that nothing was changed, also if they came while others waited.
	within    = 5 * time.Second
	lockedFor = 900 * time.Millisecond
	// gap is what a busy process leaves between two transactions, and poll how often the
	// others look for it. SQLite itself has them sleep longer and longer, and starve.
	gap  = time.Millisecond
	poll = 300 * time.Microsecond
)

// Option sets one property of a Store.
type Option func(*options)

type options struct{ byHand bool }

// WithoutMigration has Open make no file, and make or change no tables, but check that they
// are there: an administrator has applied the files in the folder schema.
func WithoutMigration() Option { return func(o *options) { o.byHand = true } }

// Open opens the file, and makes it and its tables if need be. All processes of one
// machine may have it open; a folder that other machines share does not do. Close the
// store after the nodes that use it have left.
func Open(ctx context.Context, path string, opts ...Option) (*Store, error) {
	var o options
	for _, opt := range opts {
		if opt != nil {
			opt(&o)
		}
	}
	if path == "" {
		return nil, errors.New("sqlite: there is no path; give one such as shop.db")
	}
	s := &Store{path: path, writer: new(statements), reader: new(statements)}
	err := s.open(path, o.byHand)
	if err == nil {
		err = s.migrate(ctx, !o.byHand)
	}
	if err == nil { // from now on begin waits
		_, err = s.writer.db.ExecContext(ctx, "PRAGMA busy_timeout = 1")
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("sqlite: open %s: %w", path, advised(err)), s.close())
	}
	s.writes = group.Group[*op, op, state.Record]{
		Run: s.write, Alone: refused, Most: most, Parallel: 1, Within: within, Gap: gap,
	}
	return s, nil
}

// open prepares the connections, which are made when they are needed.
func (s *Store) open(path string, byHand bool) (err error) {
	path, err = filepath.Abs(path)
	if err != nil {
		return err
	}
	file := uri(filepath.ToSlash(path))
	// In this order: the mode is changed under a lock, for which it may have to wait. FULL
	// has what was acknowledged be there after the machine's power has failed, too.
	settings := "?_pragma=busy_timeout(4000)&_pragma=journal_mode(wal)&_pragma=synchronous(full)&_txlock=immediate"
	if byHand {
		settings += "&mode=rw" // makes no file
	}
	if s.writer.db, err = sql.Open("sqlite", file+settings); err != nil {
		return err
	}
	s.writer.db.SetMaxOpenConns(1)
	if s.reader.db, err = sql.Open("sqlite", file+settings+"&_pragma=query_only(1)"); err != nil {
		return err
	}
	s.reader.db.SetMaxOpenConns(readers)
	s.reader.db.SetMaxIdleConns(readers)
	return nil
}

// uri names the file at an absolute path with slashes. One of Windows begins with a drive,
// such as C:, which would be taken for a host without a slash before it.
func uri(path string) string {
	if !strings.HasPrefix(path, "/") {
		path = "/" + path
	}
	return (&url.URL{Scheme: "file", Path: path}).String()
}

// migrate brings the tables to the version that this program knows.
func (s *Store) migrate(ctx context.Context, create bool) error {
	steps, err := schema.Steps(schemas)
	if err != nil {
		return err
	}
	// Most often nothing is missing, and nobody needs to wait for a file that is locked.
	if version, err := version(ctx, s.reader.db); err != nil || version == len(steps) {
		return err
	}
	tx, err := s.writer.db.BeginTx(ctx, nil) // which keeps other processes from doing the same
	if err != nil {
		return err
	}
	defer tx.Rollback() //nolint:errcheck // after a Commit it does nothing
	known, err := version(ctx, tx)
	if err != nil {
		return err
	}
	missing, err := schema.Missing(steps, known, create)
	if err != nil {
		return err
	}
	for _, step := range missing {
		if _, err := tx.ExecContext(ctx, step); err != nil {
			return fmt.Errorf("make the tables: %w", err)
		}
	}
	return tx.Commit()
}

// version is that of the tables, 0 if there are none.
func version(ctx context.Context, db interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}) (version int, err error) {
	err = db.QueryRowContext(ctx, "SELECT count(*) FROM sqlite_schema WHERE name = 'grain_schema'").Scan(&version)
	if err == nil && version > 0 {
		err = db.QueryRowContext(ctx, "SELECT max(version) FROM grain_schema").Scan(&version)
	}
	return version, err
}

// Close closes the file, once what is under way is done.
func (s *Store) Close() error {
	s.writes.Close()
	return s.close()
}

func (s *Store) close() error {
	var errs []error
	for _, db := range []*sql.DB{s.reader.db, s.writer.db} {
		if db != nil {
			errs = append(errs, db.Close())
		}
	}
	return errors.Join(errs...)
}
