package postgres

import (
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// SQLSTATE codes that get special treatment.
const (
	codeReadOnly    = "25006"
	codeLockTimeout = "55P03"
	codeDenied      = "42501"
	codeNoTable     = "42P01"
)

// sqlState returns the SQLSTATE of err, or "" if err did not come from the server.
func sqlState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && len(e.Code) == 5 {
		return e.Code
	}
	return ""
}

// class returns the first two characters of err's SQLSTATE, or "" if it has none.
func class(err error) string {
	code := sqlState(err)
	return code[:min(2, len(code))]
}

// classify wraps err to indicate whether the transaction may have committed.
func classify(err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.ConstraintName == "grain_index_claim" {
		return fmt.Errorf("%w: %w", state.ErrRefused, state.ErrDuplicate)
	}
	switch c := class(err); {
	case c == "0A", c == "22", c == "23", c == "28", c == "3D", c == "3F", c == "42", c == "54":
		return fmt.Errorf("%w: %w", state.ErrRefused, explain(err))
	case pgconn.SafeToRetry(err):
		return fmt.Errorf("%w: %w", actor.ErrNotDelivered, explain(err))
	case c == "", c == "08", c == "57", c == "XX": // the connection broke, possibly just after the commit
		return explain(err)
	}
	return fmt.Errorf("%w: %w", actor.ErrNotDelivered, explain(err))
}

func refused(err error) bool { return errors.Is(err, state.ErrRefused) }

// explain marks err as a failure of the store, and appends a suggested remedy if one is known.
func explain(err error) error {
	err = wire.StoreError(err)
	advice := map[string]string{
		"28": "check the user name and password",
		"3D": "create the database first, for example with createdb",
		"42": "check this user's privileges, and compare the tables with the schema directory of package postgres",
		"53": "free up disk space, memory or connections on the server",
		"55": "another session holds a lock; end its transaction",
	}[class(err)]
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		switch {
		case e.ConstraintName == "grain_event_pkey":
			advice = "the position sequence is behind the table, as it is after logical replication; run " +
				"SELECT setval(pg_get_serial_sequence('grain_event', 'position'), max(position)) FROM grain_event"
		case e.Code == "42P10": // no key matches an ON CONFLICT clause
			advice = "a table lacks its primary key; if a restore is in progress, wait for it to finish, " +
				"and otherwise add the key as in the schema directory of package postgres"
		case e.Code == "26000", e.Code == "42P05": // missing or duplicate prepared statement
			advice = "behind PgBouncer, set default_query_exec_mode=cache_describe"
		}
	}
	if advice == "" {
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}
