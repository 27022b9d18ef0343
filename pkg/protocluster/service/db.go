package service

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/servicedb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/servicesqlite"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// DB returns the database for the service's own tables. It doesn't connect until the first query. Every call with the same
// store returns the same value, which is closed with the store. Its transactions are separate from the saves of grains, so
// write to it in a posted call or a [state.Projection], with statements that are safe to repeat.
//
// If the value is closed before the store, as some migration tools do, the next call returns a new one with the same tables and
// connection limit. The old value stays closed, so run such a tool before you keep a result of DB.
//
// The database has its own connections, so a slow query or a long transaction takes none from the saves or the leases. There are
// at most four, unless you call [sql.DB.SetMaxOpenConns]. Only its context limits the duration of a query.
// If a method or a route returns the error of an outage, the gateway's caller gets the code Unavailable.
//
//   - With PostgreSQL, it is the store's database, with the settings of its URL and its current credentials. The driver is
//     pgx, and [sql.Conn.Raw] gives access to the pgx connection.
//   - With SQLite, it is a second file, such as shop.db-tables beside shop.db, because a file has only one writer at a time.
//   - With the store of package memory, it is an empty SQLite database in memory. That has a single connection, so close a
//     query's rows before you start another. Package testkit closes the databases of the stores that it creates. If you create
//     the store, close its database at the end of the test.
//
// A wrapper has the database of the store that it embeds. For any other store, every query returns an error.
//
// # Migrations
//
// Older members keep running during a deploy, so each migration must leave their queries working. A member that migrates when it
// starts serves no probes until it has finished, and the provided Kubernetes manifest allows ten minutes for that.
//
// On PostgreSQL, changing a column's type, even to a longer varchar, makes each query that returns it fail once on each connection,
// with "cached plan must not change result type". So does adding a column under SELECT *. That ends within 30 seconds. Posted calls
// are retried, but a route returns the error.
//
// On PostgreSQL, the table lock of the migration tool goose needs two connections. Unlike its session lock, it works through
// PgBouncer. Goose has no lock for SQLite, where members that start together can apply a new migration twice.
//
// # Times
//
// Columns of the types date, timestamp and timestamptz scan into [time.Time] and [sql.NullTime] with every store. SQLite stores
// times as text, so follow these rules in code that also runs there or in tests:
//
//   - Pass each time as a time.Time in UTC, so that times compare correctly. Don't use a string, now() or CURRENT_TIMESTAMP.
//   - Select the column itself. An expression such as max(placed) returns a string, so use ORDER BY placed DESC LIMIT 1.
//   - Write timestamptz(3) for timestamp(3) with time zone.
func DB(store state.Store) *sql.DB {
	if db := servicedb.Of(store, inMemory); db != nil {
		return db
	}
	if store != nil {
		if db := servicedb.Of(store.Base(), inMemory); db != nil {
			return db
		}
	}
	return sql.OpenDB(failingConnector{fmt.Errorf(
		"service: a store of type %T has no SQL database; pass DB a store from package postgres, sqlite or memory", store)})
}

func inMemory() servicedb.Opener {
	connector, err := servicesqlite.InMemory()
	if err != nil {
		connector = failingConnector{err}
	}
	return func() *sql.DB {
		db := sql.OpenDB(connector)
		db.SetMaxOpenConns(1) // a bubble's clock can advance while a query waits for the connection, but not for an SQLite lock
		return db
	}
}

// A failingConnector returns its error instead of a connection.
type failingConnector struct{ err error }

func (c failingConnector) Connect(context.Context) (driver.Conn, error) { return nil, c.err }
func (c failingConnector) Open(string) (driver.Conn, error)             { return nil, c.err }
func (c failingConnector) Driver() driver.Driver                        { return c }
