package connection

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/servicedb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file provides service.DB, the database/sql handle with which a service queries its own tables. It marks connection errors
// as failures of the store, so that the library treats them as an outage.

// serviceLifetime is how long the service reuses a connection, and so how long it may stay with a demoted server.
const serviceLifetime = 30 * time.Second

// ServiceDB returns a database for the service's own queries. It logs in as a pool with the given configuration would, but
// shares no connection with one.
func ServiceDB(login *pgxpool.Config) *sql.DB {
	opts := []stdlib.OptionOpenDB{
		stdlib.OptionShouldPing(closeIfSilent),
		stdlib.OptionBeforeConnect(func(ctx context.Context, c *pgx.ConnConfig) error {
			*c = *c.Copy() // stdlib's copy is shallow
			c.DialFunc = markingFailures(c.DialFunc)
			if login.BeforeConnect == nil {
				return nil
			}
			return login.BeforeConnect(ctx, c)
		}),
	}
	if login.AfterConnect != nil {
		opts = append(opts, stdlib.OptionAfterConnect(login.AfterConnect))
	}

	db := sql.OpenDB(serviceConnector{stdlib.GetConnector(*login.ConnConfig, opts...)})
	db.SetMaxOpenConns(servicedb.Connections)
	db.SetMaxIdleConns(servicedb.Connections)
	db.SetConnMaxLifetime(serviceLifetime)
	return db
}

// closeIfSilent tests a connection that has been idle, and closes it if the server is silent. It then returns true, so that stdlib's
// own ping, which has no timeout, fails at once and discards the connection.
func closeIfSilent(ctx context.Context, p stdlib.ShouldPingParams) bool {
	if p.IdleDuration <= pingAfter {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, silenceTimeout)
	defer cancel()
	if p.Conn.Ping(ctx) == nil {
		return false
	}
	_ = p.Conn.Close(ctx)
	return true
}

// A serviceConnector marks a failure to connect as a failure of the store. It can't do so for the errors of statements,
// because [sql.Conn.Raw] must return pgx's own connection.
type serviceConnector struct{ driver.Connector }

func (c serviceConnector) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := c.Connector.Connect(ctx)
	return conn, wire.StoreError(err)
}

// markingFailures makes dial return a [serviceSocket].
func markingFailures(dial pgconn.DialFunc) pgconn.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return serviceSocket{conn}, nil
	}
}

// A serviceSocket marks its errors as failures of the store, which pgx would return as bare network errors.
type serviceSocket struct{ net.Conn }

func (s serviceSocket) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	return n, socketError(err)
}

func (s serviceSocket) Write(p []byte) (int, error) {
	n, err := s.Conn.Write(p)
	return n, socketError(err)
}

func socketError(err error) error {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded): // this is how pgx interrupts a query whose context has ended
		return err
	case errors.Is(err, io.EOF): // it must not pass for the end of a query's rows
		return wire.StoreError(io.ErrUnexpectedEOF)
	}
	return wire.StoreError(err)
}
