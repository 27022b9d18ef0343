package wire

import (
	"database/sql/driver"
	"errors"
	"net"
	"reflect"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// StoreFailed reports whether err means that a database has failed, as opposed to the application's own logic. The gateway and
// package state ask, because such a request may succeed when it is retried.
//
// The library's stores say so by matching [ErrStore]. But a handler may also use a SQL database of its own, and return the driver's
// error as it is. This package must not import the drivers, because that would link them into every program, so it recognizes their
// errors by their methods.
func StoreFailed(err error) bool {
	return errors.Is(err, ErrStore) || errors.Is(err, driver.ErrBadConn) || postgresDown(err) || sqliteDown(err)
}

// postgresDown reports whether err says that a PostgreSQL server is unable to work, rather than that one statement is wrong. It compares
// the start of the error's code with those in https://www.postgresql.org/docs/current/errcodes-appendix.html.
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

// sqliteDown reports whether err says that an SQLite file can't be used, rather than that one statement is wrong.
// The codes are listed in https://sqlite.org/rescode.html.
func sqliteDown(err error) bool {
	e, ok := errors.AsType[interface {
		error
		Code() int
	}](err)
	if !ok || reflect.TypeOf(e).String() != "*sqlite.Error" { // the errors of many other packages have a Code method too
		return false
	}
	const busy, readOnly, ioError, full, cannotOpen = 5, 8, 10, 13, 14
	primaryCode := e.Code() & 0xff // the higher bits only add detail
	return slices.Contains([]int{busy, readOnly, ioError, full, cannotOpen}, primaryCode)
}

// StoreError makes err match [ErrStore], without changing its text. It returns err itself if that is nil
// or a duplicate key, which is an answer rather than a failure.
func StoreError(err error) error {
	if err == nil || errors.Is(err, grains.ErrDuplicate) {
		return err
	}
	return &storeError{err}
}

type storeError struct{ error }

func (e *storeError) Is(target error) bool { return target == ErrStore }

func (e *storeError) Unwrap() error { return e.error }

// errNetwork is added to the causes of an error reply that wraps a [net.Error], because that error itself can't be sent.
var errNetwork = errors.New("remote: a network operation failed")

// NetworkFailed reports whether err is or wraps a [net.Error], on this node or the one that has replied with it. That includes
// a timeout, and the errors of system calls.
func NetworkFailed(err error) bool {
	_, local := errors.AsType[net.Error](err)
	return local || errors.Is(err, errNetwork)
}
