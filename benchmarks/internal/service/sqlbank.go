package service

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

const (
	table = `CREATE TABLE account (name text PRIMARY KEY, cents bigint NOT NULL)`
	add   = `INSERT INTO account (name, cents) VALUES ($1, $2)
		ON CONFLICT (name) DO UPDATE SET cents = account.cents + excluded.cents RETURNING cents`
)

// sqlBank is a bank whose accounts are rows.
type sqlBank struct {
	db  *sql.DB
	add *sql.Stmt
}

func openSQLBank(ctx context.Context, s store, place string) (bank, error) {
	db, err := sql.Open(s.driver, s.source(place))
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(s.connections)
	db.SetMaxIdleConns(s.connections)
	if _, err := db.ExecContext(ctx, table); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	statement, err := db.PrepareContext(ctx, add)
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return sqlBank{db, statement}, nil
}

func (b sqlBank) pay(ctx context.Context, from, to string) error {
	if from == "" {
		_, err := b.add.ExecContext(ctx, to, 1)
		return err
	}
	tx, err := b.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	first, second, cents := from, to, -1
	if second < first { // locking rows in a fixed order prevents deadlocks
		first, second, cents = to, from, 1
	}
	statement := tx.StmtContext(ctx, b.add)
	if _, err = statement.ExecContext(ctx, first, cents); err == nil {
		_, err = statement.ExecContext(ctx, second, -cents)
	}
	if err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}

func (sqlBank) settle(context.Context) error { return nil }

func (sqlBank) credited(context.Context, string) (time.Time, error) { return time.Now(), nil }

func (b sqlBank) balance(ctx context.Context, account string) (cents int64, err error) {
	err = b.db.QueryRowContext(ctx, `SELECT cents FROM account WHERE name = $1`, account).Scan(&cents)
	return cents, err
}

func (b sqlBank) close() error { return errors.Join(b.add.Close(), b.db.Close()) }
