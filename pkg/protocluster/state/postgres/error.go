package postgres

import (
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// class is the first two characters of err's SQLSTATE; "" if the server did not say one.
func class(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && len(e.Code) == 5 {
		return e.Code[:2]
	}
	return ""
}

// classified says by err whether a transaction was made.
func classified(err error) error {
	if err == nil {
		return nil
	}
	_, unconnected := errors.AsType[*pgconn.ConnectError](err)
	switch c := class(err); {
	case c == "0A", c == "22", c == "23", c == "28", c == "3D", c == "3F", c == "42", c == "54":
		return fmt.Errorf("%w: %w", state.ErrRefused, explained(err))
	case unconnected, pgconn.SafeToRetry(err):
		return fmt.Errorf("%w: %w", actor.ErrNotDelivered, explained(err))
	case c == "", c == "08", c == "57", c == "XX": // the connection ended, perhaps right after the commit
		return explained(err)
	}
	return fmt.Errorf("%w: %w", actor.ErrNotDelivered, explained(err))
}

func refused(err error) bool { return errors.Is(err, state.ErrRefused) }

// explained adds what to do about err.
func explained(err error) error {
	advice := map[string]string{
		"28": "check the name and the password",
		"3D": "make the database first, with createdb",
		"42": "the tables may have been changed, or this user may not use them; compare them with the folder schema of package postgres",
		"53": "make room on the server",
		"55": "another session keeps a row locked; end its transaction",
	}[class(err)]
	if advice == "" {
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}
