package service

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// rows is the account table behind a pgx pool. The banks that embed it credit a payment before
// pay returns, unless they override settle and credited.
type rows struct{ pool *pgxpool.Pool }

// replyTable stores the reply to each keyed deposit. A repeated key violates the primary key,
// which rolls the deposit back.
const replyTable = `CREATE TABLE reply (key text PRIMARY KEY, cents bigint NOT NULL)`

func openRows(ctx context.Context, s store, place string) (rows, error) {
	pool, err := pgxpool.New(ctx, fmt.Sprintf("%s pool_max_conns=%d", place, s.connections))
	if err != nil {
		return rows{}, err
	}
	r := rows{pool}
	if _, err := pool.Exec(ctx, table+";"+replyTable); err != nil {
		return rows{}, errors.Join(err, r.close())
	}
	return r, nil
}

func (rows) settle(context.Context) error { return nil }

func (rows) credited(context.Context, string) (time.Time, error) { return time.Now(), nil }

func (r rows) balance(ctx context.Context, account string) (cents int64, err error) {
	err = r.pool.QueryRow(ctx, `SELECT cents FROM account WHERE name = $1`, account).Scan(&cents)
	return cents, err
}

func (r rows) close() error {
	r.pool.Close()
	return nil
}

// keys generates idempotency keys.
type keys struct{ last atomic.Int64 }

func (k *keys) next() string { return strconv.FormatInt(k.last.Add(1), 10) }

// pgxBank makes each payment in its own transaction, which takes a single round trip. Its
// deposits have idempotency keys.
type pgxBank struct {
	rows

	keys keys
}

func openPgxBank(ctx context.Context, s store, place string) (bank, error) {
	r, err := openRows(ctx, s, place)
	return &pgxBank{rows: r}, err
}

func (b *pgxBank) pay(ctx context.Context, from, to string) error {
	if from == "" {
		const deposit = `WITH added AS (` + add + `) INSERT INTO reply SELECT $3, cents FROM added`
		_, err := b.pool.Exec(ctx, deposit, to, 1, b.keys.next())
		return err
	}
	first, second, cents := from, to, -1
	if second < first { // locking rows in a fixed order prevents deadlocks
		first, second, cents = to, from, 1
	}
	var batch pgx.Batch // runs as one implicit transaction
	batch.Queue(add, first, cents)
	batch.Queue(add, second, -cents)
	return b.pool.SendBatch(ctx, &batch).Close()
}
