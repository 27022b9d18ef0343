// Package servicesqlite opens the SQLite databases that service.DB returns, in a file or in memory. It makes them read
// PostgreSQL's timestamp types, so that a service can use the same code with both.
package servicesqlite

import (
	"context"
	"database/sql/driver"

	"modernc.org/sqlite"
)

// settings make SQLite enforce foreign keys, as PostgreSQL does, and store times in a form that its functions accept.
const settings = "&_pragma=foreign_keys(1)&_time_format=sqlite"

// A conn is a connection whose queries return [rows].
type conn struct{ driverConn }

// driverConn has every method of the driver's connection, so that callers of sql.Conn.Raw can use them.
type driverConn interface {
	driver.Conn
	driver.ConnBeginTx
	driver.ConnPrepareContext
	driver.Pinger
	driver.SessionResetter
	driver.Validator
	sqlite.DBStatus
	sqlite.ExecQuerierContext
	sqlite.FileControl
	sqlite.HookRegisterer

	ColumnInfo(query string) ([]sqlite.ColumnInfo, error)
	Deserialize(data []byte) error
	Exec(query string, args []driver.Value) (driver.Result, error)
	IsReadOnly(schema string) (bool, error)
	NewBackup(uri string) (*sqlite.Backup, error)
	NewRestore(uri string) (*sqlite.Backup, error)
	Query(query string, args []driver.Value) (driver.Rows, error)
	RegisterAuthorizer(authorize sqlite.AuthorizerFn) error
	Serialize() ([]byte, error)
}

// Connect opens a connection with d, which is the SQLite driver. The URI must have a query string.
func Connect(d driver.Driver, uri string) (driver.Conn, error) {
	c, err := d.Open(uri + settings)
	if known, ok := c.(driverConn); ok && err == nil {
		return &conn{known}, nil
	}
	return c, err
}

func (c *conn) QueryContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Rows, error) {
	r, err := c.driverConn.QueryContext(ctx, query, args)
	if err != nil {
		return nil, err
	}
	return withTimes(r), nil
}

func (c *conn) PrepareContext(ctx context.Context, query string) (driver.Stmt, error) {
	s, err := c.driverConn.PrepareContext(ctx, query)
	if known, ok := s.(driverStmt); ok && err == nil {
		return stmt{known}, nil
	}
	return s, err
}

// A stmt is a prepared statement whose queries return [rows].
type stmt struct{ driverStmt }

type driverStmt interface {
	driver.Stmt
	driver.StmtExecContext
	driver.StmtQueryContext
}

func (s stmt) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	r, err := s.driverStmt.QueryContext(ctx, args)
	if err != nil {
		return nil, err
	}
	return withTimes(r), nil
}
