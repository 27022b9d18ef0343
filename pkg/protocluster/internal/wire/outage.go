package wire

import (
	"database/sql/driver"
	"errors"
	"net"
	"reflect"
	"slices"
	"strings"
)

// StoreFailed reports whether err matches [ErrStore], or shows that an application's own SQL database is down. Applications get the
// errors of statements straight from the drivers, which must not be linked into programs that don't use them.
func StoreFailed(err error) bool {
	return errors.Is(err, ErrStore) || errors.Is(err, driver.ErrBadConn) || postgresDown(err) || sqliteDown(err)
}

// errNetwork stands for a [net.Error] on another node.
var errNetwork = errors.New("remote: a network operation failed")

// NetworkFailed reports whether err is or wraps a [net.Error], on this node or the one that has replied with it. That includes
// a timeout, and the errors of system calls.
func NetworkFailed(err error) bool {
	_, local := errors.AsType[net.Error](err)
	return local || errors.Is(err, errNetwork)
}

// postgresDown reports whether err is about a PostgreSQL server rather than a statement. The codes are listed in
// https://www.postgresql.org/docs/current/errcodes-appendix.html.
func postgresDown(err error) bool {
	e, ok := errors.AsType[interface {
		error
		SQLState() string
	}](err)
	const connection, readOnly, resources, shutdown, system = "08", "25006", "53", "57P", "58"
	return ok && slices.ContainsFunc([]string{connection, readOnly, resources, shutdown, system}, func(prefix string) bool {
		return strings.HasPrefix(e.SQLState(), prefix)
	})
}

// sqliteDown reports whether err is about an SQLite file rather than a statement. See https://sqlite.org/rescode.html.
func sqliteDown(err error) bool {
	e, ok := errors.AsType[interface {
		error
		Code() int
	}](err)
	if !ok || reflect.TypeOf(e).String() != "*sqlite.Error" { // many errors have a code
		return false
	}
	const busy, readOnly, ioError, full, cannotOpen = 5, 8, 10, 13, 14
	return slices.Contains([]int{busy, readOnly, ioError, full, cannotOpen}, e.Code()&0xff)
}
