package sqlite

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"path/filepath"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/servicedb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/servicesqlite"
)

// This file provides service.DB, the database in which a service keeps its own tables.

type serviceDB = servicedb.Slot //nolint:unused // it keeps the embedded field unexported

// openServiceDB returns the database for the service's own tables. It is in a second file, because a write to the store's
// would block every save and every change of the view until its transaction ended.
func (s *Store) openServiceDB() *sql.DB {
	db := sql.OpenDB(serviceConnector{s})
	db.SetMaxOpenConns(servicedb.Connections)
	db.SetMaxIdleConns(servicedb.Connections)
	return db
}

// A serviceConnector opens the file of the service's tables, and creates it if necessary.
type serviceConnector struct{ store *Store }

func (c serviceConnector) Driver() driver.Driver { return c.store.reader.db.Driver() }

func (c serviceConnector) Connect(ctx context.Context) (driver.Conn, error) {
	file, err := filepath.EvalSymlinks(c.store.absPath) // so that all members use the same file
	if err != nil {
		return nil, fmt.Errorf("sqlite: open the service's tables: %w", err)
	}

	file += "-tables"
	createPrivate(file)
	source := fileURI(filepath.ToSlash(file)) + durableSettings
	var conn driver.Conn
	err = retryFirstOpen(ctx, func() (err error) {
		conn, err = servicesqlite.Connect(c.Driver(), source)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("sqlite: open %s: %w", file, err)
	}
	return conn, nil
}
