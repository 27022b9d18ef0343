package servicesqlite

import (
	"context"
	"crypto/rand"
	"database/sql/driver"
	"runtime"

	"modernc.org/sqlite"
)

// A memory connects to one database in memory.
type memory struct {
	driver driver.Driver
	uri    string
}

// InMemory returns a connector for a new, empty database. The database outlives its connections, and is freed once the
// connector is unreachable.
func InMemory() (driver.Connector, error) {
	uri := "file:" + rand.Text() + "?mode=memory&cache=shared"
	registered, err := sqlite.NewConnector(uri) // its driver has the program's SQL functions and hooks
	if err != nil {
		return nil, err
	}
	idle, err := new(sqlite.Driver).Open(uri) // SQLite frees the database with its last connection
	if err != nil {
		return nil, err
	}
	m := &memory{registered.Driver(), uri}
	runtime.AddCleanup(m, func(c driver.Conn) { _ = c.Close() }, idle)
	return m, nil
}

func (m *memory) Connect(context.Context) (driver.Conn, error) { return Connect(m.driver, m.uri) }
func (m *memory) Driver() driver.Driver                        { return m.driver }
