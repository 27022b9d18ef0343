package service

import (
	"context"
	"database/sql"
	"errors"
)

// plainSQL is the name of the contender that uses no actors.
const plainSQL = "database/sql"

const (
	table = `CREATE TABLE account (name text PRIMARY KEY, cents bigint NOT NULL)`
	add   = `INSERT INTO account (name, cents) VALUES ($1, $2)
		ON CONFLICT (name) DO UPDATE SET cents = account.cents + excluded.cents RETURNING cents`
)

// withSQL updates the accounts directly in the database.
func withSQL(ctx context.Context, s store, place string) (deposit, func() error, error) {
	db, statement, err := openAccounts(ctx, s, place)
	if err != nil {
		return nil, nil, err
	}
	pay := func(ctx context.Context, account string, cents int64) (balance int64, err error) {
		err = statement.QueryRowContext(ctx, account, cents).Scan(&balance)
		return balance, err
	}
	return pay, func() error { return errors.Join(statement.Close(), db.Close()) }, nil
}

// openAccounts creates the account table and prepares the statement that adds to a balance.
func openAccounts(ctx context.Context, s store, place string) (*sql.DB, *sql.Stmt, error) {
	db, err := sql.Open(s.driver, s.source(place))
	if err != nil {
		return nil, nil, err
	}
	db.SetMaxOpenConns(s.connections)
	db.SetMaxIdleConns(s.connections)
	if _, err := db.ExecContext(ctx, table); err != nil {
		return nil, nil, errors.Join(err, db.Close())
	}
	statement, err := db.PrepareContext(ctx, add)
	if err != nil {
		return nil, nil, errors.Join(err, db.Close())
	}
	return db, statement, nil
}
